//! The widths of the columns of a table. Those columns shrink that add the fewest lines.

use crate::output::wrap::{length, phrases};

/// The space between columns.
pub(super) const GAP: usize = 2;

/// Words up to this length, such as platforms and dates, always fit into their column.
const SHORT_WORD_LEN: usize = 15;

/// A few words beyond this length do not make a table leave out columns.
const LONG_WORD_LEN: usize = 30;

/// One column of a table.
pub(super) struct Column<'t> {
    /// The title, and then the cell of each row.
    pub(super) cells: Vec<&'t str>,
    pub(super) width: usize,
}

impl<'t> Column<'t> {
    /// A column as wide as its longest cell. `cells` starts with the title.
    pub(super) fn new(cells: Vec<&'t str>) -> Self {
        let width = cells.iter().copied().map(length).max().unwrap_or(0);
        Self { cells, width }
    }

    pub(super) fn title(&self) -> &'t str {
        self.cells[0]
    }

    /// Whether there are rows, and each has one of these texts.
    pub(super) fn has_only(&self, texts: &[&str]) -> bool {
        self.cells.len() > 1 && self.cells[1..].iter().all(|cell| texts.contains(cell))
    }

    /// The width that keeps short cells on one line, and fits all words but a few long ones.
    pub(super) fn usual_width(&self) -> usize {
        let needed = |cell: &&str| {
            if length(cell) <= SHORT_WORD_LEN { length(cell) } else { longest_word(cell) }
        };
        let mut lengths: Vec<_> = self.cells.iter().map(needed).collect();
        lengths.sort_unstable();

        let limit = lengths[(lengths.len() - 1) * 3 / 4].max(LONG_WORD_LEN);
        lengths.retain(|length| *length <= limit);
        lengths.pop().unwrap_or(0).max(self.min_width())
    }

    fn min_width(&self) -> usize {
        let lengths = self.cells.iter().copied().map(longest_word);
        lengths.max().unwrap_or(0).min(SHORT_WORD_LEN).max(length(self.title()))
    }

    /// How many lines the table gains at this width. A word that does not fit counts twice, since
    /// it also splits its row.
    fn cost(&self, width: usize) -> usize {
        let long = self.cells.iter().filter(|cell| cell.len() > width);
        long.map(|cell| {
            cell_lines(cell, width).len() - 1 + 2 * usize::from(longest_word(cell) > width)
        })
        .sum()
    }
}

/// The width of a table whose columns have these widths.
pub(super) fn total_width(widths: impl Iterator<Item = usize>) -> usize {
    widths.map(|width| width + GAP).sum::<usize>().saturating_sub(GAP)
}

/// Narrows columns until they fit into `limit` together, or none can become narrower.
pub(super) fn shrink(columns: &mut [Column<'_>], limit: usize) {
    loop {
        let excess = total_width(columns.iter().map(|column| column.width)).saturating_sub(limit);
        let Some((index, width)) = cheapest_cut(columns, excess, limit) else { break };
        columns[index].width = width;
    }

    // The room that a cell cannot use anyway would only push the other columns apart.
    for column in columns {
        let lines = column.cells.iter().flat_map(|cell| cell_lines(cell, column.width));
        let fitting = lines.map(|line| length(&line)).filter(|length| *length <= column.width);
        column.width = fitting.max().unwrap_or(0);
    }
}

/// The index and the new width of the column with the lowest cost for each character that it saves.
fn cheapest_cut(columns: &[Column<'_>], excess: usize, limit: usize) -> Option<(usize, usize)> {
    let mut cuts = Vec::new();
    for (index, column) in columns.iter().enumerate() {
        // Without any width, the cells of the first column are headings.
        let minimum = if index == 0 { 0 } else { column.min_width().min(limit) };
        let narrowest = column.width.saturating_sub(excess).max(minimum);
        let current = column.cost(column.width);

        for width in narrowest..column.width.min(limit + 1) {
            let added = column.cost(width).saturating_sub(current);
            cuts.push((1000 * added / (column.width - width), width, index));
        }
    }

    cuts.into_iter().min().map(|(_, width, index)| (index, width))
}

/// The cell on one or more lines. No word is split, so that it can be read and copied.
pub(super) fn cell_lines(cell: &str, width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in words(cell) {
        match lines.last_mut() {
            Some(line) if length(line) + length(word) < width => line.extend([" ", word]),
            Some(_) | None => lines.push(word.to_owned()),
        }
    }
    lines
}

fn longest_word(cell: &str) -> usize {
    words(cell).into_iter().map(length).max().unwrap_or(0)
}

/// A size with its unit counts as one word, and so does a literal.
fn words(cell: &str) -> Vec<&str> {
    match cell.split_once(' ') {
        Some((_, "B" | "KiB" | "MiB" | "GiB")) => vec![cell],
        Some(_) | None => phrases(cell).collect(),
    }
}
