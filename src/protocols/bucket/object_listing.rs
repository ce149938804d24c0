//! Checks and filters the XML listing of a bucket before the `object_store` library parses it.
//!
//! The library reads the key `a/` as `a`. A hostile object could then pass for another one, and the
//! directory markers that some programs create would look like files.

/// The XML element of an object and its child with the key, for S3 and for Azure.
const ENTRIES: [[&str; 2]; 2] = [["Contents", "Key"], ["Blob", "Name"]];

/// Removes the objects whose keys end with a slash.
pub(crate) fn remove_directory_markers(listing: &str) -> String {
    ENTRIES.iter().fold(listing.to_owned(), |listing, [entry, key]| {
        let mut kept = String::with_capacity(listing.len());
        let mut rest = listing.as_str();
        while let Some((before, content, after)) = split_element(rest, entry) {
            let is_directory =
                split_element(content, key).is_some_and(|(_, key, _)| key.ends_with('/'));
            let end = if is_directory { before.len() } else { rest.len() - after.len() };
            kept.push_str(&rest[..end]);
            rest = after;
        }
        kept + rest
    })
}

/// Whether the token for the next page of `listing` is short enough. `object_store` panics if the
/// token makes the URL too long.
pub(crate) fn has_valid_continuation_token(listing: &str) -> bool {
    /// In bytes. The tokens of known stores are much shorter.
    const MAX_TOKEN_LEN: usize = 8192;

    let tokens = ["NextContinuationToken", "NextMarker"].map(|name| split_element(listing, name));
    tokens.iter().flatten().all(|(_, token, _)| token.len() <= MAX_TOKEN_LEN)
}

/// The text before, inside and after the first XML element with this name.
fn split_element<'t>(text: &'t str, name: &str) -> Option<(&'t str, &'t str, &'t str)> {
    let (before, rest) = text.split_once(&format!("<{name}>"))?;
    let (content, after) = rest.split_once(&format!("</{name}>"))?;
    Some((before, content, after))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_directories_are_left_out() {
        let contents = |key: &str| format!("<Contents><Key>{key}</Key><Size>1</Size></Contents>");
        let blob = |key: &str| format!("<Blob><Name>{key}</Name></Blob>");
        let prefix = "<CommonPrefixes><Prefix>a/</Prefix></CommonPrefixes>".to_owned();
        let all = |entries: &[String]| format!("<List>{}<Next/></List>", entries.concat());

        let kept = [contents("a"), prefix, contents("b/c d"), blob("a&amp;b")];
        let [first, second, third, fourth] = kept.clone();
        let mixed = [contents("a/"), first, second, third, contents("b//"), blob("c/"), fourth];

        assert_eq!(remove_directory_markers(&all(&mixed)), all(&kept));
    }

    #[test]
    fn overlong_continuation_token_is_invalid() {
        let page = |length| format!("<L><NextMarker>{}</NextMarker></L>", "x".repeat(length));
        assert!(
            has_valid_continuation_token(&page(1000))
                && !has_valid_continuation_token(&page(70_000))
        );
    }
}
