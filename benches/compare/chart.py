#!/usr/bin/env python3
"""Draws the seconds of five jobs beside the fastest other tool: `chart.py RESULTS >docs/images/speed.svg`.

RESULTS is written by `compare.sh`. In these jobs, both tools end in the same state. The scale is linear, and the same for all.
"""
import sys
from xml.sax.saxutils import escape

sys.dont_write_bytecode = True
from table import fastest_peer, read_medians, read_setup

# The label of each job of `compare.sh`.
JOBS = {
    "lock, 4 platforms": "lock 3 providers for 4 platforms",
    "until init is done, 3 providers": "init with 3 providers, empty cache",
    "until init is done, 3 providers, fresh checkout, warm cache": "init with 3 providers, full cache",
    "install, 60 calls of modules": "get 60 module calls",
    "mirror, 4 platforms": "mirror 3 providers for 4 platforms",
}

WIDTH, BAR, GAP, TOP = 800, 18, 14, 80
AXIS, BAR_END = 260, 660
OURS, THEIRS, TEXT, MUTED = "#2f81f7", "#afb8c1", "#1f2328", "#656d76"


def main():
    results = read_medians(sys.argv[1])
    rows = [(label, results[job]) for job, label in JOBS.items()]
    longest = max(medians[tool][0] for _, medians in rows for tool in ("provender1", fastest_peer(medians)))
    scale = (BAR_END - AXIS) / longest
    height = TOP + (2 * BAR + GAP) * len(rows)

    print(f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" width="{WIDTH}" font-family="sans-serif" '
          f'font-size="13" fill="{TEXT}">')
    print(f'<rect width="{WIDTH}" height="{height}" rx="6" fill="#fff"/>')
    print('<text x="16" y="26" font-size="15" font-weight="bold">Seconds for the same work; shorter is better</text>')
    for number, line in enumerate(read_setup(sys.argv[1])):
        print(f'<text x="16" y="{44 + 18 * number}" fill="{MUTED}">{escape(line)}</text>')

    for number, (label, medians) in enumerate(rows):
        y, peer = TOP + (2 * BAR + GAP) * number, fastest_peer(medians)
        print(f'<text x="{AXIS - 10}" y="{y + BAR + 4}" text-anchor="end">{escape(label)}</text>')
        print_bar(y, scale, "provender", medians["provender1"][0], OURS)
        print_bar(y + BAR, scale, peer, medians[peer][0], THEIRS)
    print("</svg>")


def print_bar(y, scale, tool, seconds, colour):
    width = seconds * scale
    print(f'<rect x="{AXIS}" y="{y + 1}" width="{width:.0f}" height="{BAR - 2}" fill="{colour}"/>')
    print(f'<text x="{AXIS + width + 6:.0f}" y="{y + 13}">{seconds:.2f} s <tspan fill="{MUTED}">{escape(tool)}</tspan></text>')


main()
