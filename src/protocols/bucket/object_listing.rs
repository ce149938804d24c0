//! Checks and filters the XML listing of a bucket before the `object_store` library parses it.
//!
//! The library reads the key `a/` as `a`. A hostile object could then pass for another one, and the
//! directory markers that some programs create would look like files.

use quick_xml::de::from_reader;
use serde::Deserialize;

/// The XML element of an object and its child with the key, for S3 and for Azure.
const ENTRIES: [[&str; 2]; 2] = [["Contents", "Key"], ["Blob", "Name"]];

/// A page of a listing from S3 or Google Cloud Storage.
#[derive(Deserialize)]
struct S3Page {
    #[serde(rename = "NextContinuationToken")]
    token: String,
}

/// A page of a listing from Azure.
#[derive(Deserialize)]
struct AzurePage {
    #[serde(rename = "NextMarker")]
    token: String,
}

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

/// Whether the token for the next page of `listing` is short enough for the URL in which
/// `object_store` sends it back. A listing that cannot be parsed passes, since the library reports
/// it.
pub(crate) fn has_valid_continuation_token(listing: &str) -> bool {
    /// In bytes. The tokens of known stores are much shorter.
    const MAX_TOKEN_LEN: usize = 8192;

    // Parse once for each protocol. The library ignores the other protocol's element, so an invalid
    // one must not hide the token.
    let s3 = from_reader(listing.as_bytes()).map(|page: S3Page| page.token);
    let azure = from_reader(listing.as_bytes()).map(|page: AzurePage| page.token);

    [s3, azure].iter().flatten().all(|token| token.len() <= MAX_TOKEN_LEN)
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
    fn long_token_is_invalid_however_it_is_written() {
        let spellings = [
            "<NAME>TOKEN</NAME>",
            "<NAME >TOKEN</NAME\n>",
            "<NAME a='b'>TOKEN</NAME>",
            "<s3:NAME xmlns:s3='urn:s3'>TOKEN</s3:NAME>",
            "<NAME><![CDATA[</NAME>TOKEN]]></NAME>",
            "<NAME>a<!-- </NAME> -->TOKEN</NAME>",
            "<!-- <NAME>a</NAME> --><NAME>TOKEN</NAME>",
            "<Owner><NAME>a</NAME></Owner><NAME>TOKEN</NAME>",
            "<OTHER><a/></OTHER><OTHER/><NAME>TOKEN</NAME>",
        ];
        let names = ["NextContinuationToken", "NextMarker"];

        for spelling in spellings {
            for [name, other] in [names, [names[1], names[0]]] {
                let spelling = spelling.replace("NAME", name).replace("OTHER", other);
                let page = |len| format!("<L>{}</L>", spelling.replace("TOKEN", &"x".repeat(len)));

                assert!(has_valid_continuation_token(&page(1000)), "{spelling}");
                assert!(!has_valid_continuation_token(&page(70_000)), "{spelling}");
            }
        }
    }

    #[test]
    fn listing_without_a_long_token_is_valid() {
        let long = "x".repeat(70_000);

        for listing in [
            String::new(),
            "<L><NextMarker/></L>".to_owned(),
            format!("<L><NextMarker>{long}"),
            format!("<L><!-- <NextMarker>{long}</NextMarker> --></L>"),
            format!("<L><Key>NextMarker</Key><Key>{long}</Key><Key>NextMarker</Key></L>"),
            // A blob's metadata has an element for each name that the user has chosen.
            format!("<L><Blob><Metadata><NextMarker>{long}</NextMarker></Metadata></Blob></L>"),
        ] {
            assert!(has_valid_continuation_token(&listing), "{listing:.60}");
        }
    }
}
