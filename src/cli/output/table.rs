//! Tables without borders or colours. In a pipe, each row is one line with all columns.
//!
//! In a terminal, cells wrap between words, and empty columns are left out. After a word that is too
//! long for its column, only that row continues on the next line.

use provender_foundation::address::short_source;

use crate::output::abbreviation::{abbreviate, is_verbose};
use crate::output::column::{Column, GAP, cell_lines, shrink, total_width};
use crate::output::lines::{Lines, sanitize_line};
use crate::output::terminal::stdout_width;
use crate::output::wrap::{length, wrap};

/// Longer cells are cut, except with `-v`; the JSON report has the full text.
const MAX_CELL_CHARS: usize = 400;

/// A header and rows of text. Cells are escaped and abbreviated as they are added.
#[derive(Debug, Clone)]
pub(crate) struct Table {
    rows: Vec<Vec<String>>,
    optional: &'static [&'static str],
}

impl Table {
    pub(crate) fn new(header: &[&str]) -> Self {
        Self { rows: vec![header.iter().map(|&title| title.to_owned()).collect()], optional: &[] }
    }

    /// Names the columns that a narrow terminal leaves out without `-v`, the least important first.
    /// In these, `-` counts as empty.
    pub(crate) fn with_optional(self, titles: &'static [&'static str]) -> Self {
        Self { optional: titles, ..self }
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

    /// The lines for stdout.
    pub(crate) fn render(&self) -> Lines {
        self.render_within(stdout_width())
    }

    /// Lines without trailing spaces. Only a single word can be wider than `width`.
    pub(super) fn render_within(&self, width: Option<usize>) -> Lines {
        self.rows_within(width).into_iter().flatten().collect()
    }

    /// The lines of the header, of each row, and of a note if columns did not fit.
    pub(super) fn rows_within(&self, width: Option<usize>) -> Vec<Vec<String>> {
        let mut columns: Vec<_> = (0..self.rows[0].len()).map(|index| self.column(index)).collect();
        let mut omitted = Vec::new();
        if let Some(width) = width {
            columns.retain(|column| !self.is_blank(column));
            omitted = self.remove_optional(&mut columns, width);
            shrink(&mut columns, width);
        }

        let limit = width.unwrap_or(usize::MAX);
        let mut rows: Vec<_> =
            (0..self.rows.len()).map(|row| row_lines(&columns, row, limit)).collect();
        if !omitted.is_empty() {
            rows.push(wrap(&format!("(more columns with -v: {})", omitted.join(", ")), width));
        }
        rows
    }

    fn column(&self, index: usize) -> Column<'_> {
        Column::new(self.rows.iter().map(|row| row.get(index).map_or("", String::as_str)).collect())
    }

    fn is_blank(&self, column: &Column<'_>) -> bool {
        let is_optional = self.optional.contains(&column.title());
        column.has_only(if is_optional { &["", "-"] } else { &[""] })
    }

    /// Removes optional columns until most rows fit, and returns their titles.
    fn remove_optional(&self, columns: &mut Vec<Column<'_>>, width: usize) -> Vec<&'static str> {
        let mut removed = Vec::new();
        for &title in self.optional {
            if is_verbose() || total_width(columns.iter().map(Column::usual_width)) <= width {
                break;
            }

            if let Some(index) = columns.iter().position(|column| column.title() == title) {
                columns.remove(index);
                removed.push(title);
            }
        }

        removed
    }
}

/// The lines of the row with this index.
fn row_lines(columns: &[Column<'_>], row: usize, limit: usize) -> Vec<String> {
    let mut lines = vec![String::new()];
    let mut first_line = 0;
    let mut start = 0;

    for column in columns {
        let mut index = first_line;
        for text in
            cell_lines(column.cells[row], column.width).iter().filter(|text| !text.is_empty())
        {
            // A word that would cross the edge of the terminal moves left, on a line of its own.
            let indent = start.min(limit.saturating_sub(length(text)));
            if indent < start {
                index = lines.len();
            }

            lines.resize(lines.len().max(index + 1), String::new());
            let padding = " ".repeat(indent.saturating_sub(length(&lines[index])));
            lines[index].extend([padding.as_str(), text]);

            index += 1;
            if length(text) > column.width {
                first_line = index;
            }
        }

        start += column.width + GAP;
    }

    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_cells_are_truncated() {
        let mut table = Table::new(&["a", "b"]);
        table.add_row(vec!["x".repeat(70_000), "y".to_owned()]);

        let text = table.render_within(None).to_string();
        assert!(text.ends_with(&format!("{}…  y\n", "x".repeat(MAX_CELL_CHARS))));
    }

    #[test]
    fn size_stays_on_one_line() {
        for size in ["151 B", "12.5 MiB"] {
            let mut table = Table::new(&["address", "size", "verified as"]);
            let row = ["tf.example.com/acme/net", size, "signed by a known key"];
            table.add_row(row.map(str::to_owned).to_vec());

            for width in 30..60 {
                let text = table.render_within(Some(width)).to_string();
                assert!(text.contains(size), "{text}");
            }
        }
    }

    #[test]
    fn columns_align_without_trailing_spaces() {
        let mut table = Table::new(&["version", "platforms"]);
        table.add_row(vec!["1.0.0-beta1".to_owned(), "linux_amd64".to_owned()]);
        table.add_row(vec!["2.0.0".to_owned(), String::new()]);

        for width in [None, Some(80)] {
            assert_eq!(
                table.render_within(width).to_string(),
                "version      platforms\n1.0.0-beta1  linux_amd64\n2.0.0\n"
            );
        }
    }

    fn table<const N: usize>(header: [&str; N], rows: &[[&str; N]]) -> Table {
        let mut table = Table::new(&header);
        for row in rows {
            table.add_row(row.map(str::to_owned).to_vec());
        }
        table
    }

    #[test]
    fn long_address_folds_only_its_own_row() {
        let rows = [
            ["acme/net", "1.0.0", "2.0.0"],
            ["example.com/acme/a-very-long-name", "v1", "v2"],
            ["acme/vpc/aws", "1.1.0", "1.2.0"],
        ];
        let expected = "\
address       current  newest
acme/net      1.0.0    2.0.0
example.com/acme/a-very-long-name
              v1       v2
acme/vpc/aws  1.1.0    1.2.0
";

        let table = table(["address", "current", "newest"], &rows);
        assert_eq!(table.render_within(Some(40)).to_string(), expected);
    }

    #[test]
    fn every_width_keeps_all_words_and_fits() {
        let row = [
            "fetch",
            "example.com/acme/a-long-name",
            "darwin_arm64, linux_amd64",
            "envs/production/network",
        ];
        let table = table(["action", "address", "platforms", "by"], &[row]);

        for width in 1..100 {
            let text = table.render_within(Some(width)).to_string();
            let words: Vec<_> = text.split_whitespace().collect();

            assert!(row.join(" ").split(' ').all(|word| words.contains(&word)), "{text}");
            assert!(text.lines().all(|line| line.len() <= width || !line.contains(' ')), "{text}");
        }
    }

    #[test]
    fn only_a_terminal_leaves_out_columns() {
        let row = ["example.com/acme/network", "", "-", "2026-01-01"];
        let table = table(["address", "platform", "by", "signed"], &[row; 3])
            .with_optional(&["by", "signed"]);
        let text = |width| table.render_within(width).to_string();

        assert!(text(None).contains("platform  by  signed\n"));
        assert!(text(Some(80)).starts_with("address                   signed\n"));
        assert!(text(Some(30)).ends_with("network\n(more columns with -v: signed)\n"));
    }
}
