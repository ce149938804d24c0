#!/usr/bin/env python3
"""Draws how many times faster provender is than the fastest other tool: `chart.py RESULTS >docs/images/speed.svg`.

RESULTS is written by `compare.sh`. Every job that another tool can do gets a bar, on a logarithmic scale that starts at 1.
"""
import math
import sys
from xml.sax.saxutils import escape

sys.dont_write_bytecode = True
from table import fastest_peer, format_ratio, read_medians, read_setup

WIDTH, ROW, TOP = 900, 24, 94
LABEL_END, AXIS, BAR_END = 430, 500, 760
FASTER, SLOWER, TEXT, MUTED = "#2f81f7", "#d1242f", "#1f2328", "#656d76"


def main():
    rows = []
    for job, medians in read_medians(sys.argv[1]).items():
        if peer := fastest_peer(medians):
            rows.append((job, peer, medians[peer][0] / medians["provender1"][0]))
    scale = (BAR_END - AXIS) / math.log(max(2, *(ratio for _, _, ratio in rows)))
    height = TOP + ROW * len(rows) + 12
    print(f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" width="{WIDTH}" font-family="sans-serif" '
          f'font-size="13" fill="{TEXT}">')
    print(f'<rect width="{WIDTH}" height="{height}" rx="6" fill="#fff"/>')
    print('<text x="16" y="26" font-size="15" font-weight="bold">How many times faster provender is</text>')
    for number, line in enumerate([*read_setup(sys.argv[1]), "Logarithmic scale; below 1, provender is slower"]):
        print(f'<text x="16" y="{44 + 18 * number}" fill="{MUTED}">{escape(line)}</text>')
    for number, row in enumerate(rows):
        print_row(TOP + ROW * number, scale, *row)
    print(f'<path d="M{AXIS} {TOP - 2}V{height - 12}" stroke="{MUTED}"/>')
    print("</svg>")


def print_row(y, scale, job, peer, ratio):
    left, right = sorted((AXIS, max(LABEL_END + 8, AXIS + math.log(ratio) * scale)))
    print(f'<text x="{LABEL_END}" y="{y + 15}" text-anchor="end">{escape(job)}</text>')
    print(f'<rect x="{left:.0f}" y="{y + 3}" width="{right - left:.0f}" height="16" fill="{FASTER if ratio >= 1 else SLOWER}"/>')
    figure = format_ratio(ratio)
    print(f'<text x="{right + 6:.0f}" y="{y + 15}">{figure}× <tspan fill="{MUTED}">{escape(peer)}</tspan></text>')


main()
