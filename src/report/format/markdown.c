/*
 * markdown.c - escapes untrusted text for GitHub-flavoured Markdown.
 *
 * How:   special punctuation gets a backslash. An empty HTML comment breaks up @name and #number.
 * See:   GitHub Flavored Markdown 0.29, sections 2.4, 4.10, 6.3 and 6.9;
 *        tests/unit/report/format/test_markdown.c
 */
#include "farshore/report/markdown.h"

#include <string.h>

static bool is_word(char c)
{
    unsigned char byte = (unsigned char)c;
    return (byte >= '0' && byte <= '9') || (byte >= 'A' && byte <= 'Z') ||
           (byte >= 'a' && byte <= 'z') || byte >= 0x80;
}

/* An underscore inside a word is not markup, so it needs no escape. */
static bool is_inside(const char *text, size_t at)
{
    return at > 0 && is_word(text[at - 1]) && is_word(text[at + 1]);
}

/* "http://…" and "www.…" become links by themselves. */
static bool begins_link(const char *text, size_t at)
{
    bool is_scheme = text[at] == ':' && text[at + 1] == '/' && text[at + 2] == '/';
    bool is_host = text[at] == '.' && at >= 3 && strncasecmp(text + at - 3, "www", 3) == 0;
    return is_scheme || is_host;
}

void markdown_text(struct strbuf *out, const char *text)
{
    for (size_t i = 0; text != NULL && text[i] != '\0'; i++) {
        char c = text[i];
        bool is_mark = strchr("\\`*[]<|~$&", c) != NULL || (c == '_' && !is_inside(text, i)) ||
                       (c == '!' && text[i + 1] == '[') || begins_link(text, i);
        if (is_mark) {
            strbuf_put_char(out, '\\');
        }
        strbuf_put_char(out, c);
        if ((c == '@' || c == '#') && is_word(text[i + 1])) {
            strbuf_put(out, "<!-- -->");
        }
    }
}

void markdown_code(struct strbuf *out, const char *text)
{
    if (text == NULL || text[0] == '\0') {
        return;
    }
    /* In backticks, | ends a table cell and its escape is visible outside tables. Use <code>. */
    bool is_plain = strpbrk(text, "`|") == NULL;
    strbuf_put(out, is_plain ? "`" : "<code>");
    if (is_plain) {
        strbuf_put(out, text);
    } else {
        markdown_text(out, text);
    }
    strbuf_put(out, is_plain ? "`" : "</code>");
}
