/*
 * panel.c - the tables of panels and pages, generated from farshore/ui/panel_list.h.
 */
#include "panel.h"

#include "farshore/base/assert.h"

#define DECLARE_PANEL(NAME, descriptor) extern const struct panel descriptor;
#define DECLARE_PAGE(NAME, descriptor) extern const struct page descriptor;
UI_PANEL_LIST(DECLARE_PANEL)
UI_PAGE_LIST(DECLARE_PAGE)
extern const struct page page_check;
extern const struct page page_help;

static const struct page page_main = {
    .name = "main",
    .panel = PANEL_MIRRORS,
    .filter_hint = "name, state or ACCOUNT/NAME",
};

#define PANEL_ROW(NAME, descriptor) [PANEL_##NAME] = &(descriptor),
static const struct panel *const panels[UI_PANELS] = {UI_PANEL_LIST(PANEL_ROW)};

#define PAGE_ROW(NAME, descriptor) [PAGE_##NAME] = {&(descriptor), ACTION_##NAME},
static const struct {
    const struct page *page;
    enum action action;
} pages[UI_PAGES] = {[PAGE_MAIN] = {&page_main, ACTION_NONE},
                     [PAGE_CHECK] = {&page_check, ACTION_NONE},
                     [PAGE_HELP] = {&page_help, ACTION_HELP},
                     UI_PAGE_LIST(PAGE_ROW)};

const struct panel *panel_by_id(enum ui_panel panel)
{
    FS_ASSERT(panel < UI_PANELS);
    return panels[panel];
}

const struct page *page_by_id(enum ui_page page)
{
    FS_ASSERT(page < UI_PAGES);
    return pages[page].page;
}

bool panel_lists_streams(enum ui_panel panel)
{
    return panel == PANEL_MIRRORS || (panel < UI_PANELS && panels[panel]->lists_streams);
}

enum ui_panel page_list(enum ui_page page)
{
    return page_by_id(page)->draw == NULL ? page_by_id(page)->panel : UI_PANELS;
}

bool page_is_offered(enum ui_page page, const struct screen *screen)
{
    return page_by_id(page)->is_offered == NULL || page_by_id(page)->is_offered(screen);
}

enum action page_action(enum ui_page page)
{
    FS_ASSERT(page < UI_PAGES);
    return pages[page].action;
}

enum ui_page page_of_action(enum action action)
{
    for (enum ui_page page = 0; page < UI_PAGES; page++) {
        if (pages[page].action == action) {
            return page;
        }
    }
    return PAGE_MAIN;
}
