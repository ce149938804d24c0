#!/usr/bin/env python3
"""Prints the table of a comparison: `table.py RESULTS`, written by measure.py."""
import collections
import statistics
import sys

# The rows of this name have one figure, a size in bytes.
SAVED_CACHE = "saved cache"


def main():
    for line in read_setup(sys.argv[1]):
        print(line)

    ranges = read_ranges(sys.argv[1])
    for job, medians in read_medians(sys.argv[1]).items():
        print(job)
        for tool, (seconds, cpu, kib) in medians.items():
            spread = format_range(*ranges[job][tool])
            print(f"  {tool:16} {seconds:7.3f} s {spread:16} {cpu:7.3f} s CPU {kib / 1024:5.0f} MiB  {compared(tool, medians)}".rstrip())

    if sizes := read_saved_sizes(sys.argv[1]):
        print(SAVED_CACHE)
        for tool, mib in sizes.items():
            print(f"  {tool:16} {mib:7.1f} MiB")


def read_setup(path):
    """The comment lines, which describe the machine and the tools."""
    with open(path, encoding="utf-8") as results:
        return [line[1:].strip() for line in results if line.startswith("#")]


def format_ratio(ratio):
    return f"{ratio:.0f}" if ratio >= 10 else f"{ratio:.1f}"


def format_range(fastest, slowest):
    """Empty if there is no range to show, as after a single run."""
    low, high = f"{fastest:.3g}", f"{slowest:.3g}"
    return "" if low == high else f"({low}–{high})"


def read_ranges(path):
    """The seconds of the fastest and of the slowest run, by job and tool."""
    rows = read_rows(path, lambda values: (min(values), max(values)))
    return {job: {tool: figures[0] for tool, figures in tools.items()} for job, tools in rows.items()}


def read_medians(path):
    """Seconds, CPU seconds and KiB, by job and tool."""
    return {job: medians for job, medians in read_rows(path).items() if job != SAVED_CACHE}


def read_saved_sizes(path):
    """The MiB of the saved cache, by tool."""
    return {tool: size / (1 << 20) for tool, (size,) in read_rows(path).get(SAVED_CACHE, {}).items()}


def read_rows(path, summarize=statistics.median):
    """The summary of each figure, by the name of the row and tool."""
    jobs = collections.defaultdict(lambda: collections.defaultdict(list))
    with open(path, encoding="utf-8") as results:
        for line in results:
            if line.startswith("#"):
                continue
            job, tool, *figures = line.rstrip("\n").split("\t")
            jobs[job][tool].append([float(figure) for figure in figures])
    return {job: {tool: [summarize(values) for values in zip(*runs)] for tool, runs in tools.items()}
            for job, tools in jobs.items()}


def fastest_peer(medians):
    """None if no other tool can do the job."""
    peers = [tool for tool in medians if tool != "floor" and not tool.startswith("provender")]
    return min(peers, key=lambda tool: medians[tool][0], default=None)


def compared(tool, medians):
    """How many times faster a build of provender is than the fastest other tool, and than the first build."""
    if not tool.startswith("provender"):
        return ""
    rivals = [rival for rival in (fastest_peer(medians), "provender1") if rival not in (None, tool)]
    return ", ".join(f"{medians[rival][0] / medians[tool][0]:.2f} x {rival}" for rival in rivals)


if __name__ == "__main__":
    main()
