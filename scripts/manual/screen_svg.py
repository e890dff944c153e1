"""Convert screens, as `tmux capture-pane -e` prints them, to SVG: one screen to a picture, or many to an animation.

The animation uses only CSS, because a browser runs no script in an image. It is a strip of frames that moves in steps behind
the picture's edge. Rows that several frames have are drawn once.
"""

import dataclasses
import html
import itertools
import re
from collections.abc import Iterable, Iterator
from typing import Any

CELL_WIDTH, CELL_HEIGHT, MARGIN, CAPTION_HEIGHT = 8, 17, 10, 40
FOREGROUND, BACKGROUND, CAPTION_BACKGROUND = "#d0d0d0", "#1e1e1e", "#24405e"
SGR = re.compile(r"\x1b\[([0-9;]*)m")
# Drawn as shapes, since fonts leave gaps: the arms of each line character, as left, right, up and down.
ARMS = {"─": "lr", "│": "ud", "┌": "rd", "┐": "ld", "└": "ru", "┘": "lu", "├": "udr", "┼": "lrud"}
BLOCKS = "▁▂▃▄▅▆▇█"
WORD = f"[^ {''.join(ARMS)}{BLOCKS}]+"
PIECE = f"─+|[{''.join(ARMS)}]|([{BLOCKS}])\\1*|{WORD}(?: {WORD})*"  # what one element draws


@dataclasses.dataclass(frozen=True)
class Style:
    foreground: str = FOREGROUND
    background: str = BACKGROUND
    bold: bool = False
    underline: bool = False
    reverse: bool = False


Cell = tuple[str, Style]
Row = list[Cell]


def colour(index: int) -> str:
    """One of xterm's colours 16 to 255, which are all that the dark theme uses."""
    if index < 16:
        raise ValueError(f"unsupported colour {index}")
    steps = (0, 95, 135, 175, 215, 255)
    channels = [8 + 10 * (index - 232)] * 3 if index >= 232 else [steps[(index - 16) // 6**power % 6] for power in (2, 1, 0)]
    return "#" + bytes(channels).hex()


def apply_sgr(style: Style, parameters: str) -> Style:
    simple: dict[int, dict[str, Any]] = {0: dataclasses.asdict(Style()), 1: {"bold": True}, 4: {"underline": True}, 7: {"reverse": True},
                                         39: {"foreground": FOREGROUND}, 49: {"background": BACKGROUND}}
    codes = iter(int(code or 0) for code in parameters.split(";"))
    for code in codes:
        if code in (38, 48) and next(codes) == 5:
            change = {"foreground" if code == 38 else "background": colour(next(codes))}
        elif code in simple:
            change = simple[code]
        else:
            raise ValueError(f"unsupported SGR sequence {parameters}")
        style = dataclasses.replace(style, **change)
    return style


def parse(capture: str) -> list[Row]:
    """tmux carries the style from one line to the next."""
    style = Style()
    rows: list[Row] = []
    for line in capture.splitlines():
        rows.append([])
        for index, part in enumerate(SGR.split(line)):
            if index % 2:
                style = apply_sgr(style, part)
            else:
                rows[-1] += [(character, style) for character in part]
    return rows


def text_of(cells: Iterable[Cell]) -> str:
    return "".join(character for character, _ in cells)


def draw_run(x: int, y: int, text: str, style: Style) -> Iterator[str]:
    """SVG elements for cells of one style."""
    ink, paper = (style.background, style.foreground) if style.reverse else (style.foreground, style.background)
    if paper != BACKGROUND:
        yield f'<rect x="{x}" y="{y}" width="{len(text) * CELL_WIDTH}" height="{CELL_HEIGHT}" fill="{paper}"/>'
    for match in re.finditer(PIECE, text):
        left, width, first = x + match.start() * CELL_WIDTH, len(match[0]) * CELL_WIDTH, match[0][0]
        if first in ARMS:
            ends = {"l": f"H{left}", "r": f"H{left + width}", "u": f"V{y}", "d": f"V{y + CELL_HEIGHT}"}
            path = "".join(f"M{left + 4.5} {y + 8.5}{ends[arm]}" for arm in ARMS[first])
            yield f'<path d="{path}" stroke="{ink}"/>'
        elif first in BLOCKS:
            height = CELL_HEIGHT * (BLOCKS.index(first) + 1) // 8
            yield f'<rect x="{left}" y="{y + CELL_HEIGHT - height}" width="{width}" height="{height}" fill="{ink}"/>'
        else:
            look = ' font-weight="bold"' * style.bold + ' text-decoration="underline"' * style.underline
            yield f'<text x="{left}" y="{y + 13}" textLength="{width}" fill="{ink}"{look}>{html.escape(match[0])}</text>'


def draw_row(row: Row, y: int) -> Iterator[str]:
    x = MARGIN
    for style, cells in itertools.groupby(row, key=lambda cell: cell[1]):
        text = text_of(cells)
        yield from draw_run(x, y, text, style)
        x += len(text) * CELL_WIDTH


def document(cols: int, height: int, title: str, elements: Iterable[str]) -> str:
    width = cols * CELL_WIDTH + 2 * MARGIN
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}"',
                      ' font-family="DejaVu Sans Mono,Menlo,Consolas,monospace" font-size="13.3" shape-rendering="crispEdges">',
                      f"<title>{html.escape(title)}</title>",
                      f'<rect width="{width}" height="{height}" rx="6" fill="{BACKGROUND}"/>', *elements, "</svg>\n"])


def picture(rows: list[Row], cols: int, title: str) -> str:
    elements = [element for number, row in enumerate(rows) for element in draw_row(row, MARGIN + number * CELL_HEIGHT)]
    return document(cols, len(rows) * CELL_HEIGHT + 2 * MARGIN, title, elements)


@dataclasses.dataclass(frozen=True)
class Frame:
    rows: list[Row]
    caption: str
    seconds: float


def animation(frames: list[Frame], cols: int, title: str) -> str:
    """The frames in a loop, each above its caption."""
    width, screen_height = cols * CELL_WIDTH + 2 * MARGIN, len(frames[0].rows) * CELL_HEIGHT + 2 * MARGIN
    height, total_s = screen_height + CAPTION_HEIGHT, sum(frame.seconds for frame in frames)
    drawn: dict[str, int] = {}
    strip, steps, at_s = [], [], 0.0
    for index, frame in enumerate(frames):
        uses = [f'<use href="#r{drawn.setdefault(row, len(drawn))}" y="{MARGIN + number * CELL_HEIGHT}"/>'
                for number, cells in enumerate(frame.rows) if (row := "".join(draw_row(cells, 0)))]
        strip.append(f'<g transform="translate(0 {index * height})">{"".join(uses)}'
                     f'<text class="caption" x="{width // 2}" y="{height - 14}">{html.escape(frame.caption)}</text></g>')
        steps.append(f"{100 * at_s / total_s:.2f}%{{transform:translateY(-{index * height}px)}}")
        at_s += frame.seconds
    style = (f"<style>#strip{{animation:play {total_s:.1f}s step-end infinite}}@keyframes play{{{''.join(steps)}}}"
             ".caption{font:18px Helvetica,Arial,sans-serif;fill:#fff;text-anchor:middle}</style>")
    return document(cols, height, title, [
        style, "<defs>", *(f'<g id="r{number}">{row}</g>' for row, number in drawn.items()), "</defs>",
        f'<rect y="{screen_height}" width="{width}" height="{CAPTION_HEIGHT}" rx="6" fill="{CAPTION_BACKGROUND}"/>',
        # The inner svg clips the strip, also in a window that is higher than the picture.
        f'<svg width="{width}" height="{height}"><g id="strip">', *strip, "</g></svg>"])
