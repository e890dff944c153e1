/*
 * connections.h - the app's interface to the connections page. Thread: loop thread only.
 */
#ifndef FARSHORE_UI_CONNECTIONS_H
#define FARSHORE_UI_CONNECTIONS_H

struct connections;
struct ui;

/* Is the page open, at the live time? Only then are connections polled. */
bool ui_shows_connections(const struct ui *ui);

/* The table is borrowed until the next call, and its rows are in the order shown. NULL: none. */
void ui_set_connections(struct ui *ui, const struct connections *table);

#endif
