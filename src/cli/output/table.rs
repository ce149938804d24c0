//! Tables of padded columns, without borders or colours. Each row is one line, unless `-v` makes
//! it too wide for the terminal.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::address::short_source;

use crate::output::abbreviation::{abbreviate, is_verbose};
use crate::output::lines::{Lines, sanitize_line};
use crate::output::terminal::stdout_width;
use crate::output::wrap::{length, wrap};

/// The number of spaces between columns.
const GAP: usize = 2;

/// A cell up to this width always widens its column.
const SHORT_CELL_WIDTH: usize = 40;

/// A wider cell widens its column only in a terminal that has room for it.
const MAX_COLUMN_WIDTH: usize = 72;

/// [`Table::render_fitted`] makes no column narrower than this.
const MIN_FITTED_WIDTH: usize = 12;

/// Longer cells are cut, except with `-v`; the JSON report has the full text.
const MAX_CELL_CHARS: usize = 400;

/// How much a table says about each row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Detail {
    Full,
    /// For a terminal that is too narrow for [`Self::Full`].
    Brief,
}

impl Detail {
    /// The table that `build` makes with as much detail as the terminal has room for.
    pub(super) fn fitting_table(build: impl Fn(Self) -> Table) -> Table {
        let full = build(Self::Full);
        let is_too_wide =
            fitted_width().is_some_and(|width| total_width(&full.full_widths()) > width);
        if is_too_wide { build(Self::Brief) } else { full }
    }
}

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
        match stdout_width() {
            Some(max_width) if is_verbose() => self.render_stacked(max_width),
            max_width => self.render_within(max_width.unwrap_or(usize::MAX)),
        }
    }

    /// Aligns the columns that fit into `max_width`. Each further cell follows its row on lines of
    /// its own, after its title.
    fn render_stacked(&self, max_width: usize) -> Lines {
        let mut widths = self.full_widths();
        while widths.len() > 1 && total_width(&widths) > max_width {
            widths.pop();
        }

        let mut lines = Lines::from(pad_cells(&self.rows[0], &widths, usize::MAX));
        for row in &self.rows[1..] {
            lines.push(pad_cells(row, &widths, usize::MAX));

            let further = self.rows[0].iter().zip(row).skip(widths.len());
            for (title, cell) in further.filter(|(_, cell)| !cell.is_empty()) {
                lines.extend(wrap(&format!("  {title}: {cell}"), Some(max_width)));
            }
        }
        lines
    }

    /// Like [`Self::render`], for a terminal of `max_width` columns.
    pub(crate) fn render_within(&self, max_width: usize) -> Lines {
        // A pipe has no width, and one long cell would pad all of its rows.
        if max_width != usize::MAX {
            let widths = self.full_widths();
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

    /// Like [`Self::render`], but keeps the columns in a narrow terminal, except with `-v`. To that
    /// end, long cells lose their start in the columns with these `titles`.
    pub(crate) fn render_fitted(&self, titles: &[&str]) -> Lines {
        match fitted_width() {
            Some(max_width) => self.fit(titles, max_width).render_within(max_width),
            None => self.render(),
        }
    }

    fn fit(&self, titles: &[&str], max_width: usize) -> Self {
        let mut widths = self.full_widths();
        while total_width(&widths) > max_width {
            let columns = self.rows[0].iter().zip(&mut widths);
            let flexible = columns.filter(|(title, _)| titles.contains(&title.as_str()));

            match flexible.map(|(_, width)| width).max() {
                Some(widest) if *widest > MIN_FITTED_WIDTH => *widest -= 1,
                // Cut cells would not make the table fit.
                Some(_) | None => return self.clone(),
            }
        }

        // The first cell names its row. A name gets its own line if it would look like another one,
        // or lose a host that tells it from the others.
        let mut names = BTreeMap::<_, BTreeSet<_>>::new();
        let mut cut_hosts = BTreeSet::new();
        for name in self.rows.iter().filter_map(|row| row.first()) {
            names.entry(cut_start(name, widths[0])).or_default().insert(name);
            cut_hosts.extend(cut_host(name, widths[0]));
        }

        let mut rows = Vec::new();
        for row in &self.rows {
            let mut cells: Vec<_> =
                row.iter().zip(&widths).map(|(cell, width)| cut_start(cell, *width)).collect();
            let loses_host = cut_hosts.len() > 1 && cut_host(&row[0], widths[0]).is_some();
            if loses_host || names[&cells[0]].len() > 1 {
                cells[0].clear();
                rows.push(vec![row[0].clone()]);
            }
            rows.push(cells);
        }
        Self { rows }
    }

    /// The width of each column's widest cell.
    fn full_widths(&self) -> Vec<usize> {
        (0..self.rows[0].len()).map(|index| self.cell_widths(index).max().unwrap_or(0)).collect()
    }

    fn cell_widths(&self, index: usize) -> impl Iterator<Item = usize> {
        // A name that has a line of its own widens no column.
        let rows = self.rows.iter().filter(|row| row.len() > 1 || self.rows[0].len() == 1);
        rows.filter_map(move |row| row.get(index)).map(|cell| length(cell))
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

/// Whether tables have the columns that would not fit a screen. Scripts read them from a pipe.
pub(crate) fn shows_everything() -> bool {
    fitted_width().is_none()
}

/// The width that tables have to fit into; `None` in a pipe, and with `-v`, which shows everything.
fn fitted_width() -> Option<usize> {
    if is_verbose() { None } else { stdout_width() }
}

fn total_width(widths: &[usize]) -> usize {
    widths.iter().sum::<usize>() + GAP * widths.len().saturating_sub(1)
}

/// The host at the start of `name`, if `name` has to be cut to fit into `width` columns.
fn cut_host(name: &str, width: usize) -> Option<&str> {
    let (host, _) = name.split_once('/')?;
    (length(name) > width && host.contains(['.', ':'])).then_some(host)
}

/// The end of `cell` that fits into `width` columns, after `…`. An address or a module's key is most
/// specific at its end. It is cut before one of its parts, unless that would lose much more.
fn cut_start(cell: &str, width: usize) -> String {
    if length(cell) <= width {
        return cell.to_owned();
    }

    // A repository's module is known by its subdirectory, but one of a public registry by its name.
    if let Some((name, subdir)) = cell.split_once("//")
        && !name.contains(['.', ':'])
    {
        let name = cut_start(name, width.saturating_sub(length("//…")));
        let subdir = cut_start(subdir, width.saturating_sub(length(&name) + length("//")));
        let is_legible = subdir.starts_with("…/") || !subdir.starts_with('…');
        return format!("{name}//{}", if is_legible { &subdir } else { "…" });
    }

    let ends = cell.char_indices().map(|(start, _)| &cell[start..]);
    let mut ends = ends.skip_while(|end| length(end) >= width).peekable();
    let longest = ends.peek().copied().unwrap_or_default();
    let at_part = ends.find(|end| end.starts_with(['/', '.', '-']));

    format!("…{}", at_part.filter(|end| 2 * length(end) >= width).unwrap_or(longest))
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
    fn module_keeps_its_name_rather_than_its_subdirectory() {
        let cell = "acme-modules/project-factory/google//modules/project";

        assert_eq!(cut_start(cell, 28), "…/project-factory/google//…");
        assert_eq!(cut_start(cell, 48), "acme-modules/project-factory/google//…/project");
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

    /// The lines of a table of `names` in a terminal of 22 columns.
    fn fitted(names: &[&str]) -> Vec<String> {
        let mut table = Table::new(&["address", "version"]);
        for &name in names {
            table.add_row(vec![name.to_owned(), "1.0.0".to_owned()]);
        }
        table.fit(&["address"], 22).render_within(22).into_iter().collect()
    }

    #[test]
    fn fitted_table_cuts_the_start_of_names_that_stay_distinct() {
        assert_eq!(
            fitted(&[
                "a/b",
                "h.test/acme/net//vpc",
                "h.test/one/platform/db",
                "h.test/two/platform/db"
            ]),
            [
                "address     version",
                "a/b         1.0.0",
                "…/net//vpc  1.0.0",
                "h.test/one/platform/db",
                "            1.0.0",
                "h.test/two/platform/db",
                "            1.0.0",
            ]
        );
    }

    #[test]
    fn fitted_table_keeps_hosts_that_differ() {
        assert_eq!(
            fitted(&["a/b", "first.example.io/a/net", "other.example.io/b/dns"]),
            [
                "address  version",
                "a/b      1.0.0",
                "first.example.io/a/net",
                "         1.0.0",
                "other.example.io/b/dns",
                "         1.0.0",
            ]
        );
    }

    #[test]
    fn stacked_table_moves_wide_columns_below_their_row() {
        let mut table = Table::new(&["address", "locked", "in", "module"]);
        for row in
            [["a/net", "1.0.0", "dev/web, prod/db, prod/web", ""], ["a/db/x", "2.0.0", "qa", "db"]]
        {
            table.add_row(row.map(str::to_owned).into());
        }

        assert_eq!(
            Vec::from_iter(table.render_stacked(24)),
            [
                "address  locked",
                "a/net    1.0.0",
                "  in: dev/web, prod/db,",
                "    prod/web",
                "a/db/x   2.0.0",
                "  in: qa",
                "  module: db",
            ]
        );
        assert_eq!(table.render_stacked(80), table.render_within(80));
    }
}
