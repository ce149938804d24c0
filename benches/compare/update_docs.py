#!/usr/bin/env python3
"""Writes the results of `compare.sh` to docs/speed.md and docs/images/speed.svg: `update_docs.py RESULTS [DOCS]`."""
import pathlib
import subprocess
import sys

sys.dont_write_bytecode = True
from table import fastest_peer, format_ratio, read_medians, read_setup

HERE = pathlib.Path(__file__).resolve().parent
START, END = "<!-- results -->\n", "<!-- end of results -->\n"


def main():
    results = sys.argv[1]
    docs = pathlib.Path(sys.argv[2]) if len(sys.argv) > 2 else HERE.parent.parent / "docs"

    chart = subprocess.check_output([sys.executable, HERE / "chart.py", results])
    (docs / "images/speed.svg").write_bytes(chart)

    page = docs / "speed.md"
    before, rest = page.read_text(encoding="utf-8").split(START)
    _, after = rest.split(END)
    table = "\n".join(table_lines(results))
    page.write_text(f"{before}{START}\n{table}\n\n{END}{after}", encoding="utf-8")


def table_lines(results):
    yield from (f"- {line}" for line in read_setup(results))
    yield ""
    yield "| job | other tool | its figures | `provender` | floor | times faster |"
    yield "|---|---|---|---|---|---|"

    for job, medians in read_medians(results).items():
        if peer := fastest_peer(medians):
            ours = medians["provender1"]
            floor = f"{medians['floor'][0]:.2f}" if "floor" in medians else ""
            ratio = format_ratio(medians[peer][0] / ours[0])
            yield f"| {job}{' ¹' if does_less(job) else ''} | `{peer}` | {figures(*medians[peer])} | {figures(*ours)} | {floor} | {ratio} |"


def does_less(job):
    """Whether the other tool runs `init`, which also hashes each provider. For modules, it runs `get`."""
    return job.startswith("install") and " calls of " not in job


def figures(seconds, cpu, kib):
    return f"{seconds:.3g} / {cpu:.3g} / {kib / 1024:.0f}"


main()
