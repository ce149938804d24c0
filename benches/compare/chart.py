"""Draws the README's chart for `update_docs.py`."""
from xml.sax.saxutils import escape

# The title and the details of each job of `compare.sh`.
JOBS = {
    "until init is done, 3 providers": ("Cold init", "3 providers"),
    "until init is done, 3 providers, restored cache, CI recipe": ("Restored cache", "init as in the CI guide"),
    "get modules, 32 root modules": ("Cold monorepo", "git modules of 32 root modules"),
    "lock, 4 platforms": ("Lock", "3 providers, 4 platforms"),
    "mirror, 4 platforms": ("Cold mirror", "3 providers, 4 platforms"),
    "mirror, 4 platforms, nothing to do": ("Repeated mirror", "nothing has changed"),
}
PEERS = ("tofu", "terraform")

WIDTH, MARGIN, TOP, ROW = 800, 20, 64, 20
COLUMNS, PANEL_WIDTH, PANEL_HEIGHT = 2, 390, 100
AXIS, MAX_BAR = 76, 230
OURS, THEIRS, TEXT, MUTED = "#2f81f7", "#afb8c1", "#1f2328", "#656d76"


def chart_lines(results, ranges, build, setup):
    """The lines of an SVG image with one panel for each job."""
    footer = TOP + PANEL_HEIGHT * len(JOBS) // COLUMNS
    height = footer + ROW * len(setup)

    yield (f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" width="{WIDTH}" font-family="sans-serif" '
           f'font-size="13" fill="{TEXT}">')
    yield f'<rect width="{WIDTH}" height="{height}" rx="6" fill="#fff"/>'
    yield f'<text x="{MARGIN}" y="30" font-size="15">{heading("Seconds you wait", "bars are medians, lines span the fastest to the slowest run; each job has its own scale")}</text>'

    for number, (job, label) in enumerate(JOBS.items()):
        row, column = divmod(number, COLUMNS)
        yield f'<g transform="translate({MARGIN + PANEL_WIDTH * column} {TOP + PANEL_HEIGHT * row})">'
        yield f"<text>{heading(*label)}</text>"
        tools = {"provender": build} | {peer: peer for peer in PEERS}
        yield from bars({name: (results[job][tool][0], *ranges[job][tool]) for name, tool in tools.items()})
        yield "</g>"

    for number, line in enumerate(setup):
        yield f'<text x="{MARGIN}" y="{footer + ROW * number}" font-size="12" fill="{MUTED}">{escape(line)}</text>'
    yield "</svg>"


def heading(title, details):
    return f'<tspan font-weight="bold">{title}</tspan> <tspan dx="4" fill="{MUTED}">{details}</tspan>'


def bars(seconds_by_tool):
    """Each tool has the seconds of its median, its fastest and its slowest run."""
    scale = MAX_BAR / max(slowest for _, _, slowest in seconds_by_tool.values())
    for number, (tool, (seconds, fastest, slowest)) in enumerate(seconds_by_tool.items()):
        y = 10 + ROW * number
        width = max(1, round(seconds * scale))
        yield f'<text y="{y + 13}">{tool}</text>'
        yield f'<rect x="{AXIS}" y="{y}" width="{width}" height="{ROW - 4}" fill="{THEIRS if tool in PEERS else OURS}"/>'

        left, right = AXIS + round(fastest * scale), AXIS + round(slowest * scale)
        yield f'<path d="M{left} {y + 4}v8m0 -4H{right}m0 -4v8" fill="none" stroke="{TEXT}"/>'
        yield f'<text x="{right + 6}" y="{y + 13}">{seconds:.{2 if seconds < 10 else 1}f} s</text>'
