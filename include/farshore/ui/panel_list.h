/*
 * panel_list.h - every panel and page of the console.
 *
 * A line X(NAME, descriptor) defines PANEL_NAME, or PAGE_NAME and the action ACTION_NAME that opens
 * the page. The descriptors are explained in src/ui/view/panel.h.
 */
#ifndef FARSHORE_UI_PANEL_LIST_H
#define FARSHORE_UI_PANEL_LIST_H

/* From the top of the main page to its bottom, which is also the order of TAB. */
#define UI_PANEL_LIST(X)                                                                           \
    X(PROBLEMS, panel_problems)                                                                    \
    X(REGIONS, panel_regions)                                                                      \
    X(EVIDENCE, panel_evidence)                                                                    \
    X(LINKS, panel_links)                                                                          \
    X(DNS, panel_dns)                                                                              \
    X(TOPOLOGY, panel_topology)                                                                    \
    X(MIRRORS, panel_mirrors)                                                                      \
    X(CHARTS, panel_charts)                                                                        \
    X(EVENTS, panel_events)                                                                        \
    X(STREAMS, panel_streams)                                                                      \
    X(CONSUMERS, panel_consumers)                                                                  \
    X(RAFT, panel_raft)                                                                            \
    X(CONNECTIONS, panel_connections)                                                              \
    X(APPLICATIONS, panel_applications)                                                            \
    X(KUBERNETES, panel_kubernetes)

/* In the order of the key bar and the help. */
#define UI_PAGE_LIST(X)                                                                            \
    X(EVIDENCE, page_evidence)                                                                     \
    X(LINKS, page_links)                                                                           \
    X(DNS, page_dns)                                                                               \
    X(KUBERNETES, page_kubernetes)                                                                 \
    X(APPLICATIONS, page_applications)                                                             \
    X(LOG, page_log)                                                                               \
    X(STREAMS, page_streams)                                                                       \
    X(CONSUMERS, page_consumers)                                                                   \
    X(RAFT, page_raft)                                                                             \
    X(CONNECTIONS, page_connections)                                                               \
    X(RETURN, page_return)

#endif
