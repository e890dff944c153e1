/*
 * connections.c - passes the connections table, which is not part of the model, to its page.
 */
#include "farshore/ui/connections.h"

#include "ui_impl.h"

bool ui_shows_connections(const struct ui *ui)
{
    return ui->state.page == PAGE_CONNECTIONS && !ui->is_replay;
}

void ui_set_connections(struct ui *ui, const struct connections *table)
{
    ui->connections = table;
}
