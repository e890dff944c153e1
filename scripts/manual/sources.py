"""Texts that the program has, but prints only on a screen or with servers, are read from its C sources."""
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]
STRING = r'"((?:[^"\\\n]|\\.)*)"'


def read(pattern: str) -> str:
    """The matching files as one text, with adjacent string literals joined."""
    text = "".join(path.read_text(encoding="utf-8") for path in sorted(ROOT.glob(pattern)))
    return re.sub(r'"\s*\n\s*"', "", text)


def members(text: str, struct: str) -> dict[str, dict[str, str]]:
    """The string members of each constant of this struct, by the constant's name."""
    constants = re.findall(rf"^const struct {struct} (\w+) = \{{\n(.*?)^\}};", text, flags=re.M | re.S)
    return {name: dict(re.findall(rf"\.(\w+) =\s+{STRING}", body)) for name, body in constants}
