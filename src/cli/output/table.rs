//! Plain tables: columns padded to their widest cell, without borders, readable without colours.

use crate::cli::output::lines::{Lines, sanitize_line};

/// Longer cells are cut; the JSON report has the full text.
const MAX_CELL_CHARS: usize = 400;

/// A header and rows of text. Cells are escaped as they are added.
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
        let truncate = |cell: String| match cell.char_indices().nth(MAX_CELL_CHARS) {
            Some((end, _)) => format!("{}…", sanitize_line(&cell[..end])),
            None => sanitize_line(&cell),
        };
        self.rows.push(cells.into_iter().map(truncate).collect());
    }

    /// One line per row, without trailing spaces.
    pub(crate) fn render(&self) -> Lines {
        let columns = self.rows.iter().map(Vec::len).max().unwrap_or(0);
        let width = |column: usize| {
            let cells = self.rows.iter().filter_map(|row| row.get(column));
            cells.map(|cell| cell.chars().count()).max().unwrap_or(0)
        };
        let widths: Vec<usize> = (0..columns).map(width).collect();
        let line = |row: &Vec<String>| {
            let cells = row.iter().zip(&widths);
            let cells = cells.map(|(cell, &width)| pad(cell, width));
            cells.collect::<Vec<_>>().join("  ").trim_end().to_owned()
        };
        self.rows.iter().map(line).collect()
    }
}

fn pad(cell: &str, width: usize) -> String {
    let padding = width.saturating_sub(cell.chars().count());
    format!("{cell}{}", " ".repeat(padding))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_cells_are_truncated() {
        let mut table = Table::new(&["a", "b"]);
        table.add_row(vec!["x".repeat(70_000), "y".to_owned()]);
        let text = table.render().to_string();
        assert!(text.ends_with(&format!("{}…  y\n", "x".repeat(MAX_CELL_CHARS))));
    }

    #[test]
    fn columns_align_without_trailing_spaces() {
        let mut table = Table::new(&["version", "platforms"]);
        table.add_row(vec!["1.0.0-beta1".to_owned(), "linux_amd64".to_owned()]);
        table.add_row(vec!["2.0.0".to_owned(), String::new()]);
        assert_eq!(
            table.render().to_string(),
            "version      platforms\n1.0.0-beta1  linux_amd64\n2.0.0\n"
        );
    }
}
