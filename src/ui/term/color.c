/*
 * color.c - colour arithmetic.
 *
 * Why:   a theme is written once, and must stay legible with 256, 16, 8 or no colours.
 * How:   small palettes are matched by hue. The nearest colour by distance would turn a dark grey
 *        or a dark green into black, which is invisible on most terminals.
 * See:   tests/unit/ui/term/test_color.c; WCAG 2, "relative luminance" and "contrast ratio"
 */
#include "color.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define GREY_SPREAD 40 /* channels that differ by less make a grey */

struct rgb {
    int red, green, blue;
};

static struct rgb rgb_of_hex(int hex)
{
    return (struct rgb){hex >> 16, hex >> 8 & 0xff, hex & 0xff};
}

/* By xterm's table. */
static struct rgb rgb_of_index(int index)
{
    static const int named[] = {0x000000, 0xcd0000, 0x00cd00, 0xcdcd00, 0x0000ee, 0xcd00cd,
                                0x00cdcd, 0xe5e5e5, 0x7f7f7f, 0xff0000, 0x00ff00, 0xffff00,
                                0x5c5cff, 0xff00ff, 0x00ffff, 0xffffff};
    static const int steps[] = {0, 95, 135, 175, 215, 255};

    if (index < 16) {
        return rgb_of_hex(named[index]);
    }
    if (index >= 232) {
        return rgb_of_hex(0x010101 * (8 + 10 * (index - 232)));
    }
    return (struct rgb){steps[(index - 16) / 36], steps[(index - 16) / 6 % 6],
                        steps[(index - 16) % 6]};
}

static struct rgb rgb_of(const struct theme_color *color, int default_hex)
{
    if (color->kind == COLOR_KIND_DEFAULT) {
        return rgb_of_hex(default_hex);
    }
    return color->kind == COLOR_KIND_INDEX ? rgb_of_index(color->index)
                                           : (struct rgb){color->red, color->green, color->blue};
}

static int highest(struct rgb rgb)
{
    int most = rgb.red > rgb.green ? rgb.red : rgb.green;

    return most > rgb.blue ? most : rgb.blue;
}

static int lowest(struct rgb rgb)
{
    int least = rgb.red < rgb.green ? rgb.red : rgb.green;

    return least < rgb.blue ? least : rgb.blue;
}

static bool is_grey(struct rgb rgb)
{
    return highest(rgb) - lowest(rgb) < GREY_SPREAD;
}

/* Of the 6x6x6 cube and the greys; the first 16 differ between terminals. */
static int nearest_of_256(struct rgb rgb)
{
    int best = INT32_MAX;
    int found = 16;

    for (int i = 16; i < 256; i++) {
        struct rgb other = rgb_of_index(i);
        int red = rgb.red - other.red;
        int green = rgb.green - other.green;
        int blue = rgb.blue - other.blue;
        int distance = red * red + green * green + blue * blue;
        if (distance < best) {
            best = distance;
            found = i;
        }
    }
    return found;
}

static int nearest_hue(struct rgb rgb, int colors)
{
    int middle = (highest(rgb) + lowest(rgb)) / 2;
    int bright = colors >= 16 && highest(rgb) == 255 ? 8 : 0;

    if (is_grey(rgb)) {
        return middle < 128 ? 0 : 7 + bright;
    }
    bool is_deep_blue = rgb.blue > rgb.green && rgb.green < 128; /* cyan would be far lighter */
    return (rgb.red >= middle ? 1 : 0) + (rgb.green >= middle && !is_deep_blue ? 2 : 0) +
           (rgb.blue >= middle ? 4 : 0) + bright;
}

static bool is_named(const struct theme_color *color)
{
    return color->kind == COLOR_KIND_INDEX && color->index < 16;
}

static struct theme_color reduce(const struct theme_color *color, int colors)
{
    if (color->kind == COLOR_KIND_DEFAULT || colors == 0) {
        return (struct theme_color){.kind = COLOR_KIND_DEFAULT};
    }
    if (color->kind == COLOR_KIND_INDEX && color->index < colors) {
        return *color;
    }
    int index = is_named(color) ? color->index % 8
                : colors == 256 ? nearest_of_256(rgb_of(color, 0))
                                : nearest_hue(rgb_of(color, 0), colors);
    return (struct theme_color){.kind = COLOR_KIND_INDEX, .index = (uint8_t)index};
}

struct theme_style color_reduce(const struct theme_style *style, int colors)
{
    const struct theme_color *ink = &style->foreground;
    struct rgb rgb = rgb_of(ink, 0);
    bool has_background = style->background.kind != COLOR_KIND_DEFAULT;
    struct theme_style out = {reduce(ink, colors), reduce(&style->background, colors),
                              style->attributes};

    if (has_background && colors == 0) {
        out.attributes |= THEME_REVERSE;
    }
    /* Without greys, only the terminal's own foreground is sure to show on its background. */
    if (!has_background && colors < 256 && ink->kind != COLOR_KIND_DEFAULT && !is_named(ink) &&
        is_grey(rgb)) {
        out.foreground = (struct theme_color){.kind = COLOR_KIND_DEFAULT};
        out.attributes |= highest(rgb) > 80 && highest(rgb) < 176 ? THEME_DIM : 0;
    }
    return out;
}

static double linear(int channel)
{
    double part = channel / 255.0;

    return part <= 0.04045 ? part / 12.92 : pow((part + 0.055) / 1.055, 2.4);
}

static double luminance(struct rgb rgb)
{
    return 0.2126 * linear(rgb.red) + 0.7152 * linear(rgb.green) + 0.0722 * linear(rgb.blue);
}

double color_contrast(const struct theme_style *style, enum theme_background background)
{
    bool is_light = background == BACKGROUND_LIGHT;
    struct theme_style shown = color_reduce(style, 256);
    struct rgb ink = rgb_of(&shown.foreground, is_light ? 0x1e1e1e : 0xd0d0d0);
    struct rgb paper = rgb_of(&shown.background, is_light ? 0xffffff : 0x1e1e1e);

    if ((style->attributes & THEME_DIM) != 0) { /* blend in a third of the background */
        ink = (struct rgb){(2 * ink.red + paper.red) / 3, (2 * ink.green + paper.green) / 3,
                           (2 * ink.blue + paper.blue) / 3};
    }
    double ratio = (luminance(ink) + 0.05) / (luminance(paper) + 0.05);
    return ratio < 1 ? 1 / ratio : ratio;
}

/* One to four hex digits, scaled to 0-255; -1 when there are none or more. */
static int read_channel(const char **text)
{
    size_t digits = strspn(*text, "0123456789abcdefABCDEF");
    char copy[5] = "";

    if (digits < 1 || digits > 4) {
        return -1;
    }
    memcpy(copy, *text, digits);
    *text += digits;
    return (int)(strtol(copy, NULL, 16) * 255 / ((1L << (4 * digits)) - 1));
}

enum theme_background color_background_of_report(const char *text)
{
    size_t count = strncmp(text, "rgb:", 4) == 0 ? 3 : strncmp(text, "rgba:", 5) == 0 ? 4 : 0;
    int channels[4] = {0};

    if (count == 0) {
        return BACKGROUND_ANY;
    }
    text += count + 1;
    for (size_t i = 0; i < count; i++) {
        channels[i] = read_channel(&text);
        if (channels[i] < 0 || *text++ != (i + 1 < count ? '/' : '\0')) {
            return BACKGROUND_ANY;
        }
    }
    /* Above this, black text has more contrast than white. */
    return luminance((struct rgb){channels[0], channels[1], channels[2]}) > 0.179 ? BACKGROUND_LIGHT
                                                                                  : BACKGROUND_DARK;
}

enum theme_background color_background_of_variable(const char *text)
{
    const char *last = text == NULL ? NULL : strrchr(text, ';');
    char *end = NULL;
    long index = last == NULL ? -1 : strtol(last + 1, &end, 10);

    if (index < 0 || index > 15 || end == last + 1 || *end != '\0') {
        return BACKGROUND_ANY;
    }
    return index == 7 || index > 8 ? BACKGROUND_LIGHT : BACKGROUND_DARK;
}
