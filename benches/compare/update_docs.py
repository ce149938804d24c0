#!/usr/bin/env python3
"""Writes the results of `compare.sh` to README.md, docs/reference/benchmarks.md and the chart: `update_docs.py RESULTS [BUILD]`.

BUILD (1) is the position of the build among the arguments of `compare.sh`: 2 for `OLD NEW OLD`. The results must include
both terraform and tofu.
"""
import pathlib
import sys

sys.dont_write_bytecode = True
from chart import JOBS, PEERS, chart_lines
from table import fastest_peer, format_range, format_ratio, read_medians, read_ranges, read_saved_sizes, read_setup

PROJECT = pathlib.Path(__file__).resolve().parents[2]
START, END = "<!-- results -->\n", "<!-- end of results -->\n"

# The rows of the README's table: each job, and its name for a reader who has not seen the benchmarks.
README_JOBS: dict[str, str] = {
    "until init is done, 3 providers": "first `init` of 3 providers, with OpenTofu",
    "until init is done with terraform": "first `init` of 3 providers, with Terraform",
    "get modules, 32 root modules": "download the modules of 32 root modules",
    "lock, 4 platforms": "lock providers for 4 platforms",
    "mirror, 4 platforms": "mirror providers for 4 platforms",
}

# The sentence below the chart if provender loses a job to a tool.
REASONS = {
    ("Cold mirror", "tofu"):
        "On this processor, `tofu` fills a cold mirror faster: it omits the `h1:` hashes, which `provender` computes if a registry states none.",
}

WARM_STATES: tuple[str, ...] = ("warm cache", "restored cache", "nothing to do")

INSTALL_FOOTNOTE = """\
¹ `install` does less than `init` here. You still run `init` afterwards, and without `exec` it hashes every provider itself. The rows "until
init is done" show what you wait for in all."""


def main():
    path = sys.argv[1]
    build = "provender" + (sys.argv[2] if len(sys.argv) > 2 else "1")
    results = read_medians(path)
    ranges = read_ranges(path)
    setup = read_setup(path)

    losses = list(explain_losses(results, build))
    chart = "".join(f"{line}\n" for line in chart_lines(results, ranges, build, setup))
    (PROJECT / "docs/images/speed.svg").write_text(chart, encoding="utf-8")

    replace_results(
        "README.md",
        [image("docs/images")],
        ["With empty caches, compared with the tool that a row names, or else the faster one:"],
        speedup_table(results, build),
        [*losses, "The network was simulated. [How this was measured](docs/reference/benchmarks.md)."],
    )
    replace_results(
        "docs/reference/benchmarks.md",
        [image("../images")],
        losses,
        [f"- {line}" for line in setup],
        list(time_table(results, ranges, build)),
        [INSTALL_FOOTNOTE],
        ["With empty caches, the jobs use this much processor time, and this much memory in their largest process:"],
        list(resource_table(results, build)),
        [describe_sizes(read_saved_sizes(path), build)],
    )


def replace_results(name, *paragraphs):
    """Replaces the generated part of a page. Each paragraph is a list of lines."""
    page = PROJECT / name
    before, rest = page.read_text(encoding="utf-8").split(START)
    _, after = rest.split(END)
    text = "\n\n".join("\n".join(lines) for lines in paragraphs if lines)
    page.write_text(f"{before}{START}\n{text}\n\n{END}{after}", encoding="utf-8")


def image(directory):
    return f"![The seconds of six jobs, for provender, tofu and terraform]({directory}/speed.svg)"


def speedup_table(results: dict[str, dict[str, list[float]]], build: str) -> list[str]:
    lines = ["| job | times as fast |", "|---|---|"]
    for job, name in README_JOBS.items():
        medians = results[job]
        fastest = min(medians[peer][0] for peer in PEERS if peer in medians)
        lines.append(f"| {name} | {format_ratio(fastest / medians[build][0])} |")
    return lines


def explain_losses(results, build):
    for job, (title, _) in JOBS.items():
        medians = results.get(job, {})
        if missing := {build, *PEERS} - medians.keys():
            sys.exit(f"`{job}` was not measured with {', '.join(sorted(missing))}")

        peer = min(PEERS, key=medians.get)
        if medians[peer][0] < medians[build][0]:
            if (title, peer) not in REASONS:
                sys.exit(f"{peer} wins `{title}`; find out why, and add a sentence to REASONS")
            yield REASONS[title, peer]


def time_table(results, ranges, build):
    has_floor = any("floor" in medians for medians in results.values())
    header = ["job", "`provender`", *(f"`{peer}`" for peer in PEERS), "times as fast"] + ["floor"] * has_floor
    yield f"| {' | '.join(header)} |"
    yield "|---" * len(header) + "|"

    for job, medians in results.items():
        if not (peer := fastest_peer(medians)):
            continue

        # In these jobs, the other tools run `init`, which also hashes each provider.
        cells = [f"{job} ¹" if job.startswith("install") else job]
        cells += [time_cell(medians[tool][0], ranges[job][tool]) if tool in medians else "" for tool in (build, *PEERS)]
        cells.append(format_ratio(medians[peer][0] / medians[build][0]) + ("" if peer in PEERS else f" (`{peer}`)"))
        if has_floor:
            cells.append(f"{medians['floor'][0]:.2f}" if "floor" in medians else "")
        yield f"| {' | '.join(cells)} |"


def time_cell(seconds, extremes):
    # A browser would wrap the range after its dash.
    return f"**{seconds:.3g} s**<br>{format_range(*extremes)}".replace("–", "–&NoBreak;")


def resource_table(results, build):
    header = ["job", "`provender`", *(f"`{peer}`" for peer in PEERS)]
    yield f"| {' | '.join(header)} |"
    yield "|---" * len(header) + "|"

    for job, medians in results.items():
        if medians.keys() >= set(PEERS) and not any(state in job for state in WARM_STATES):
            used = (medians[tool] for tool in (build, *PEERS))
            cells = [f"{cpu:.3g} s<br>{kib / 1024:.0f}&nbsp;MiB" for _, cpu, kib in used]
            yield f"| {job} | {' | '.join(cells)} |"


def describe_sizes(sizes, build):
    theirs = " and ".join(f"{sizes[peer]:.0f} MiB for `{peer}`" for peer in PEERS)
    return f"The saved cache of the three providers has {sizes[build]:.0f} MiB for `provender`, {theirs}."


main()
