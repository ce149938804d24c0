//! Formats counts and sizes.

/// A count with its noun: `1 package`, `2 packages`.
pub fn pluralize(count: usize, noun: &str) -> String {
    if count == 1 { format!("1 {noun}") } else { format!("{count} {noun}s") }
}

/// A human-readable size, e.g. `17 B` or `1.2 MiB`.
pub fn format_bytes(size: u64) -> String {
    const UNITS: [(&str, u64); 3] = [("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)];
    for (unit, factor) in UNITS {
        if size >= factor {
            // Integer arithmetic avoids rounding differences of floating point.
            let tenths = u128::from(size) * 10 / u128::from(factor);
            return format!("{}.{} {unit}", tenths / 10, tenths % 10);
        }
    }

    format!("{size} B")
}

/// The first few `names` in backticks, and the number of the others.
pub fn format_names(names: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    const MAX_SHOWN: usize = 5;

    let mut names = names.into_iter().map(|name| format!("`{}`", name.as_ref()));
    let shown = names.by_ref().take(MAX_SHOWN).collect::<Vec<_>>().join(", ");

    match names.count() {
        0 => shown,
        others => format!("{shown} and {others} more"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_and_sizes_are_formatted() {
        assert_eq!(pluralize(1, "package"), "1 package");
        assert_eq!(pluralize(0, "package"), "0 packages");

        for (size, text) in [
            (0, "0 B"),
            (1023, "1023 B"),
            (1024, "1.0 KiB"),
            (1 << 20, "1.0 MiB"),
            (1 << 34, "16.0 GiB"),
        ] {
            assert_eq!(format_bytes(size), text);
        }
    }
}
