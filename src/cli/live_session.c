/*
 * live_session.c - a session on an event loop of its own, ended by a signal or a timer.
 */
#include "live_session.h"

#include <signal.h>

static void on_signal(struct ev_loop *loop, ev_signal *signal, int)
{
    struct live_session *live = signal->data;
    live->is_interrupted = true;
    ev_break(loop, EVBREAK_ALL);
}

static void on_end(struct ev_loop *loop, ev_timer *, int)
{
    ev_break(loop, EVBREAK_ALL);
}

enum fs_status live_session_open(struct live_session *live, struct session_options options,
                                 struct err *err)
{
    *live = (struct live_session){.loop = ev_loop_new(EVFLAG_AUTO)};
    options.loop = live->loop;
    return live->loop != NULL ? session_open(&options, &live->session, err)
                              : err_set(err, ST_IO, "cannot create the event loop");
}

enum fs_status live_session_start(struct live_session *live, int64_t for_ns, struct err *err)
{
    static const int numbers[LIVE_SESSION_SIGNALS] = {SIGINT, SIGTERM, SIGHUP};
    for (size_t i = 0; i < LIVE_SESSION_SIGNALS; i++) {
        ev_signal_init(&live->signals[i], on_signal, numbers[i]);
        live->signals[i].data = live;
        ev_signal_start(live->loop, &live->signals[i]);
    }
    if (for_ns > 0) {
        ev_timer_init(&live->end, on_end, (double)for_ns / (double)NS_PER_S, 0.);
        ev_timer_start(live->loop, &live->end);
    }
    return session_start(live->session, err);
}

static void on_looked(void *context)
{
    struct live_session *live = context;
    ev_break(live->loop, EVBREAK_ALL);
}

enum fs_status live_session_look(struct live_session *live, int64_t most_ns, bool is_fixed,
                                 enum agreement_use use, struct err *err)
{
    const struct first_look_options look = {.loop = live->loop,
                                            .session = live->session,
                                            .most_ns = most_ns,
                                            .is_fixed = is_fixed,
                                            .use = use,
                                            .done = on_looked,
                                            .context = live};
    TRY(first_look_start(&live->look, &look, err));
    return live_session_start(live, 0, err);
}

void live_session_close(struct live_session *live)
{
    if (live->loop == NULL) {
        return;
    }
    first_look_stop(&live->look);
    session_close(live->session);
    for (size_t i = 0; i < LIVE_SESSION_SIGNALS; i++) {
        ev_signal_stop(live->loop, &live->signals[i]); /* the handler must not outlive the loop */
    }
    ev_loop_destroy(live->loop);
    live->loop = NULL;
}
