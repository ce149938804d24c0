//! Tables of padded columns, without borders or colours. Each row is one line.

use provender_foundation::address::short_source;

use crate::output::abbreviation::{abbreviate, is_verbose};
use crate::output::lines::{Lines, sanitize_line};
use crate::output::terminal::stdout_width;
use crate::output::wrap::length;

/// The number of spaces between columns.
const GAP: usize = 2;

/// A cell up to this width always widens its column.
const SHORT_CELL_WIDTH: usize = 40;

/// A wider cell widens its column only in a terminal that has room for it.
const MAX_COLUMN_WIDTH: usize = 72;

/// Longer cells are cut, except with `-v`; the JSON report has the full text.
const MAX_CELL_CHARS: usize = 400;

/// A header and rows of text. Cells are escaped and abbreviated as they are added.
#[derive(Debug, Clone)]
pub(crate) struct Table {
    rows: Vec<Vec<String>>,
}

impl Table {
    pub(crate) fn new(header: &[&str]) -> Self {
        Self { rows: vec![header.iter().map(|&title| title.to_owned()).collect()] }
    }

    /// Adds a row. Missing cells are empty. Long cells are cut, because their text may come from a
    /// registry.
    pub(crate) fn add_row(&mut self, cells: Vec<String>) {
        let shorten = |cell: String| {
            let cell = abbreviate(&short_source(&sanitize_line(&cell)));
            match cell.char_indices().nth(MAX_CELL_CHARS) {
                Some((end, _)) if !is_verbose() => format!("{}…", &cell[..end]),
                Some(_) | None => cell,
            }
        };

        self.rows.push(cells.into_iter().map(shorten).collect());
    }

    /// One line for the header and one for each row, without trailing spaces. In a terminal, the
    /// table is fully aligned if it fits. Otherwise, a row loses padding only where that saves a line.
    pub(crate) fn render(&self) -> Lines {
        self.render_within(stdout_width().unwrap_or(usize::MAX))
    }

    /// Like [`Self::render`], for a terminal of `max_width` columns.
    pub(crate) fn render_within(&self, max_width: usize) -> Lines {
        // A pipe has no width, and one long cell would pad all of its rows.
        if max_width != usize::MAX {
            let widest = |index| self.cell_widths(index).max().unwrap_or(0);
            let widths: Vec<_> = (0..self.rows[0].len()).map(widest).collect();
            let aligned = self.rows.iter().map(|row| pad_cells(row, &widths, usize::MAX));
            if aligned.clone().all(|line| length(&line) <= max_width) {
                return aligned.collect();
            }
        }

        let mut columns: Vec<_> =
            (0..self.rows[0].len()).map(|index| self.column_widths(index)).collect();
        let widest = |columns: &[Vec<usize>]| -> Vec<usize> {
            columns.iter().map(|widths| widths.last().copied().unwrap_or(0)).collect()
        };

        // Narrow the most uneven column until the usual row fits, so that most rows stay aligned.
        let unevenness = |widths: &Vec<usize>| Some(widths.last()? - widths.first()?);
        while self.overflows(&widest(&columns), max_width)
            && let Some(widths) = columns.iter_mut().max_by_key(|widths| unevenness(widths))
            && widths.len() > 1
        {
            widths.pop();
        }

        let widths = widest(&columns);
        self.rows.iter().map(|row| pad_cells(row, &widths, max_width)).collect()
    }

    fn cell_widths(&self, index: usize) -> impl Iterator<Item = usize> {
        self.rows.iter().filter_map(move |row| row.get(index)).map(|cell| length(cell))
    }

    /// The widths that a column may get, in ascending order: those of its cells from the median up.
    /// Long cells with more than twice the median are left out.
    fn column_widths(&self, index: usize) -> Vec<usize> {
        let mut widths: Vec<_> = self.cell_widths(index).collect();
        widths.sort_unstable();

        let median = widths[widths.len() / 2];
        let limit = (2 * median).clamp(SHORT_CELL_WIDTH, MAX_COLUMN_WIDTH);
        widths.retain(|width| *width <= limit);

        let narrowest = widths.last().map_or(0, |widest| median.min(*widest));
        widths.retain(|width| *width >= narrowest);
        widths.dedup();
        widths
    }

    /// Whether the header or most rows need an extra line if the columns have these `widths`.
    fn overflows(&self, widths: &[usize], max_width: usize) -> bool {
        let is_too_long = |row: &[String]| {
            pad_cells(row, widths, max_width) != pad_cells(row, widths, usize::MAX)
        };
        let long_rows = self.rows.iter().filter(|row| is_too_long(row)).count();

        is_too_long(&self.rows[0]) || long_rows > self.rows.len() / 2
    }
}

/// A cell that is wider than its column moves the next cells of its own row, as far as needed. The
/// padding ends where it would make the row take one more line of `max_width` columns.
fn pad_cells(cells: &[String], widths: &[usize], max_width: usize) -> String {
    let cells = &cells[..cells.len().min(widths.len())];
    let unpadded = length(cells.join(&" ".repeat(GAP)).trim_end());
    let mut spare = unpadded.next_multiple_of(max_width.max(1)) - unpadded;

    let mut line = String::new();
    let mut next_column = 0;
    for (cell, width) in cells.iter().zip(widths) {
        line.push_str(cell);
        next_column += width + GAP;

        let padding = next_column.saturating_sub(length(&line) + GAP).min(spare);
        spare -= padding;
        line.push_str(&" ".repeat(GAP + padding));
    }

    line.trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_cells_are_truncated() {
        let mut table = Table::new(&["a", "b"]);
        table.add_row(vec!["x".repeat(70_000), "y".to_owned()]);

        let text = table.render_within(usize::MAX).to_string();
        assert!(text.ends_with(&format!("{}…  y\n", "x".repeat(MAX_CELL_CHARS))));
    }

    #[test]
    fn columns_align_without_trailing_spaces() {
        let mut table = Table::new(&["version", "platforms"]);
        table.add_row(vec!["1.0.0-beta1".to_owned(), "linux_amd64".to_owned()]);
        table.add_row(vec!["2.0.0".to_owned(), String::new()]);

        assert_eq!(
            table.render_within(usize::MAX).to_string(),
            "version      platforms\n1.0.0-beta1  linux_amd64\n2.0.0\n"
        );
    }

    #[test]
    fn long_cell_widens_only_its_own_row() {
        for (cells, expected) in [
            ([5, 5, 30], [30, 30, 30, 30]),
            ([5, 5, 60], [5, 5, 5, 60]),
            ([50, 55, 60], [60, 60, 60, 60]),
            ([5, 200, 300], [5, 5, 200, 300]),
        ] {
            let mut table = Table::new(&["a", "b"]);
            for width in cells {
                table.add_row(vec!["x".repeat(width), "b".to_owned()]);
            }

            let widths =
                table.render_within(usize::MAX).into_iter().map(|line| line.find("  b").unwrap());
            assert_eq!(widths.collect::<Vec<_>>(), expected);
        }
    }

    #[test]
    fn row_exceeds_the_terminal_only_with_its_own_cells() {
        let mut table = Table::new(&["name", "version"]);
        for row in [
            ["a", "1.0.0"],
            ["bb", "2.0.0"],
            ["a-long-source-url", "3.0.0"],
            ["c", "4.0.0-prerelease1"],
        ] {
            table.add_row(row.map(str::to_owned).into());
        }

        let lines: Vec<_> = table.render_within(20).into_iter().collect();

        assert_eq!(
            lines,
            [
                "name  version",
                "a     1.0.0",
                "bb    2.0.0",
                "a-long-source-url  3.0.0",
                "c  4.0.0-prerelease1"
            ]
        );
    }

    #[test]
    fn rows_that_wrap_anyway_keep_their_padding() {
        let mut table = Table::new(&["name", "platforms"]);
        for name in ["a", "bb", "ccc", "monitoring"] {
            table.add_row(vec![name.to_owned(), "x".repeat(60)]);
        }

        let padded = table.render_within(usize::MAX).to_string();
        for width in [25, 40] {
            assert_eq!(table.render_within(width).to_string(), padded);
        }
    }

    #[test]
    fn wide_characters_take_two_columns() {
        let mut table = Table::new(&["directory", "role"]);
        table.add_row(vec!["本番".to_owned(), "root".to_owned()]);

        assert_eq!(
            table.render_within(usize::MAX).to_string(),
            "directory  role\n本番       root\n"
        );
    }

    #[test]
    fn table_is_fully_aligned_if_it_fits_the_terminal() {
        let mut table = Table::new(&["a", "b"]);
        for width in [5, 5, 90] {
            table.add_row(vec!["x".repeat(width), "b".to_owned()]);
        }

        for (max_width, expected) in [(93, [90; 4]), (92, [5, 5, 5, 90])] {
            let lines = table.render_within(max_width).into_iter();
            assert!(lines.map(|line| line.find("  b").unwrap()).eq(expected), "{max_width}");
        }
    }
}
