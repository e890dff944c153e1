/*
 * api_load.c - how busy the servers are, by the time that they take to answer a run's reads.
 *
 * Facts: a server answers STREAM.INFO and STREAM.NAMES only while no change is queued (2.15.3), so
 *        those reads are the first to suffer from too many changes.
 * Rules: only successful replies count. A dead or leaderless stream is silent on idle servers too,
 *        and servers delay some errors on purpose.
 * See:   include/farshore/actions/api.h; tests/unit/actions/client/test_api_load.c
 */
#include "api_impl.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/wide.h"

#define SMOOTHING 16                  /* replies */
#define SAMPLE_MOST_NS (2 * NS_PER_S) /* this process may have been suspended */
#define PEAK_NS (30 * NS_PER_S)       /* what a burst has queued takes a while to finish */
#define USUAL_NS (100 * NS_PER_MS)    /* the waits of the steps allow for this delay */
#define STRETCH_MOST 6

void api_load_note(struct api_load *load, const char *subject, int64_t delay_ns, int64_t now_ns)
{
    if (js_subject_after(subject, JS_STREAM_INFO) == NULL &&
        !text_equal(subject, JS_STREAM_NAMES)) {
        return;
    }
    load->delay_ns += (wide_clamp(delay_ns, 0, SAMPLE_MOST_NS) - load->delay_ns) / SMOOTHING;
    if (load->delay_ns >= load->peak_ns || now_ns - load->peak_at_ns > PEAK_NS) {
        load->peak_ns = load->delay_ns;
        load->peak_at_ns = now_ns;
    }
}

int64_t api_delay_ns(const struct api *api)
{
    return api != NULL ? api->pool->load.delay_ns : 0;
}

int64_t api_stretch(const struct api *api, int64_t wait_ns)
{
    int64_t peak_ns = api != NULL ? api->pool->load.peak_ns : 0;
    return wide_scale(wait_ns, wide_clamp(peak_ns, USUAL_NS, STRETCH_MOST * USUAL_NS), USUAL_NS);
}
