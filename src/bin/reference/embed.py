"""Writes the configuration reference and both man pages as a C source.

    embed.py LOWDOWN VERSION CLI_PAGE CONFIGURATION_PAGE OUTPUT

lowdown converts the two Markdown pages to man(7). This script gives them the sections of a man page.
"""
import re
import subprocess
import sys
from pathlib import Path

COMMAND = """\
# NAME

gramme - a highly available key-value store

# SYNOPSIS

```text
{synopsis}
```

# DESCRIPTION

{body}

# EXAMPLES

```text
gramme demo &
redis-cli -p 7379 SET cart milk
redis-cli -p 7479 GET cart
gramme put cart 'milk and eggs' && gramme get cart
gramme demo kill 2
gramme status
```

# SEE ALSO

gramme.conf(5), redis-cli(1)

G. DeCandia et al., Dynamo: Amazon's Highly Available Key-value Store, SOSP 2007.
"""

CONFIGURATION = """\
# NAME

gramme.conf - configuration of a Gramme node and its cluster

# DESCRIPTION

{body}

# SEE ALSO

gramme(1)
"""


def definition(row: re.Match[str]) -> str:
    *term, description = row[1].split(" | ")
    return f"{' '.join(term)}\n: {description}\n"


def body_of(page: str) -> str:
    """The page without its title, and with its headings one level higher.

    Tables become definition lists, because a boxed table cannot span printed pages.
    """
    body = re.sub(r"^## (.*)", lambda heading: f"# {heading[1].upper()}", page.partition("\n")[2], flags=re.M)
    body = re.sub(r"^###", "##", body, flags=re.M)
    body = re.sub(r"^\|.*\n\|---.*\n", "", body, flags=re.M)
    return re.sub(r"^\| (.*) \|$", definition, body, flags=re.M)


def c_source(texts: dict[str, bytes]) -> str:
    source = '#include "bin/reference/reference.h"\n'
    for name, text in texts.items():
        rows = "".join(",".join(map(str, text[at:at + 24])) + ",\n" for at in range(0, len(text), 24))
        source += f"static const uint8_t {name}[] = {{\n{rows}}};\n"
        source += f"const struct gr_bytes gr_reference_{name} = {{{name}, sizeof {name}}};\n"
    return source


def main() -> None:
    lowdown, version, cli_path, configuration_path, output = sys.argv[1:]
    cli, configuration = (Path(path).read_text(encoding="utf-8") for path in (cli_path, configuration_path))

    def man(title: str, section: int, markdown: str) -> bytes:
        command = [lowdown, "-s", "-Tman", "--nroff-nolinks", "--out-no-smarty",
                   f"-Mtitle={title}", f"-Msection={section}", f"-Msource=gramme {version}"]
        page = subprocess.run(command, input=markdown.encode(), stdout=subprocess.PIPE, check=True).stdout
        # Hyphenation would break flags and the names of settings.
        return page.replace(b"\n.SH", b"\n.nh\n.ad l\n.SH", 1)

    synopsis = "\n".join(re.findall(r"^### gramme .*?^```text\n(.*?)\n", cli, re.M | re.S))
    Path(output).write_text(c_source({
        "configuration": configuration.encode(),
        "man1": man("GRAMME", 1, COMMAND.format(synopsis=synopsis, body=body_of(cli))),
        "man5": man("GRAMME.CONF", 5, CONFIGURATION.format(body=body_of(configuration))),
    }), encoding="utf-8")


main()
