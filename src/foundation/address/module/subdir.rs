//! The `//SUBDIR` part of module sources, and the lexical cleaning of their paths (facts/modules
//! 1.2, 1.5).
//!
//! Sources come from configurations and registries. A source whose subdirectory leaves the package
//! is refused when it is parsed. The exception is exactly `..`, which the tools accept: it stays a
//! valid source, because manifests may contain it, but it is not a
//! [`PackageSubdir`](crate::address::module::package_subdir::PackageSubdir).

/// A source split into the package with its query, and the cleaned subdirectory, which may be
/// empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SplitSource {
    pub package: String,
    pub subdir: String,
}

/// Splits at the first `//` after the scheme and before the query (facts/modules 1.5).
pub fn split(source: &str) -> SplitSource {
    let (address, query) = match source.find('?') {
        Some(at) => source.split_at(at),
        None => (source, ""),
    };
    let scheme_end = address.find("://").map_or(0, |at| at + 3);
    let Some(at) = address[scheme_end..].find("//") else {
        return SplitSource { package: source.to_owned(), subdir: String::new() };
    };

    let at = scheme_end + at;
    let subdir = &address[at + 2..];
    SplitSource {
        package: format!("{}{query}", &address[..at]),
        subdir: if subdir.is_empty() { String::new() } else { clean_path(subdir) },
    }
}

/// Inserts the subdirectory before the query (facts/modules 1.6).
pub fn join(package: &str, subdir: &str) -> String {
    if subdir.is_empty() {
        return package.to_owned();
    }

    match package.split_once('?') {
        Some((address, query)) => format!("{address}//{subdir}?{query}"),
        None => format!("{package}//{subdir}"),
    }
}

/// Removes double slashes, `.` and `..` from a path separated by `/`, without looking at the disk.
/// The empty path becomes `.`.
pub fn clean_path(path: &str) -> String {
    let is_absolute = path.starts_with('/');
    let mut parts: Vec<&str> = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." if parts.last().is_some_and(|last| *last != "..") => {
                parts.pop();
            }
            ".." if is_absolute => {}
            part => parts.push(part),
        }
    }

    let joined = parts.join("/");
    match (is_absolute, joined.is_empty()) {
        (true, _) => format!("/{joined}"),
        (false, true) => ".".to_owned(),
        (false, false) => joined,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_cleaned_lexically() {
        for (path, clean) in [
            ("", "."),
            (".", "."),
            ("a//b/./c/", "a/b/c"),
            ("a/../..", ".."),
            ("../../a/../b", "../../b"),
            ("/../a", "/a"),
            ("/", "/"),
        ] {
            assert_eq!(clean_path(path), clean, "{path}");
        }
    }

    #[test]
    fn a_split_source_joins_to_its_normal_form() {
        for (source, package, subdir, joined) in [
            (
                "https://h/a.zip//b/../c?x=//y",
                "https://h/a.zip?x=//y",
                "c",
                "https://h/a.zip//c?x=//y",
            ),
            ("a/b/c//", "a/b/c", "", "a/b/c"),
            ("https://h//x", "https://h", "x", "https://h//x"),
            ("h?x=a//b", "h?x=a//b", "", "h?x=a//b"),
        ] {
            let split = split(source);
            assert_eq!(
                (split.package.as_str(), split.subdir.as_str()),
                (package, subdir),
                "{source}"
            );
            assert_eq!(join(&split.package, &split.subdir), joined, "{source}");
        }
    }
}
