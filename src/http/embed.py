"""Joins the console's three files into one page, and writes that as a C source.

    embed.py PAGE STYLE SCRIPT OUTPUT

The page's Content-Security-Policy allows only its own style and script, by their hashes.
"""
import base64
import hashlib
import sys
from pathlib import Path

PAGE_BYTES_MAX = 100_000


def source_of(text: str) -> str:
    """How a Content-Security-Policy names an inline element with this text."""
    return f"'sha256-{base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()}'"


def main() -> None:
    """Writes the C source."""
    html, style, script = (Path(name).read_text(encoding="utf-8") for name in sys.argv[1:4])
    page = html.replace('<link rel="stylesheet" href="console.css">', f"<style>{style}</style>")
    page = page.replace('<script src="console.js"></script>', f"<script>{script}</script>")
    data = page.encode()
    if len(data) > PAGE_BYTES_MAX:
        sys.exit(f"the console has {len(data)} bytes, more than {PAGE_BYTES_MAX}")
    policy = (f"default-src 'none'; script-src {source_of(script)}; style-src {source_of(style)}; "
              "connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
    rows = ",\n".join(",".join(map(str, data[at:at + 24])) for at in range(0, len(data), 24))
    Path(sys.argv[4]).write_text(
        '#include "http/http_inside.h"\n'
        f"static const uint8_t page[] = {{\n{rows}}};\n"
        "const struct gr_bytes gr_http_console_page = {page, sizeof page};\n"
        f'const char gr_http_console_policy[] = "{policy}";\n', encoding="utf-8")


main()
