//! Estimates the memory that a JSON document needs before it is parsed.
//!
//! The documents may be hostile. A value of two bytes, such as `0,`, takes thirty bytes in memory,
//! and an object of seven bytes takes hundreds. A document within its size limit could therefore
//! still exhaust the memory. Real documents stay below this limit, which is enough for four
//! thousand versions with fifteen platforms each.

/// The maximum memory for the values of one document, in bytes.
const LIMIT: usize = 56 << 20;

/// The memory for an object's first node.
const OBJECT: usize = 640;

/// The memory for any other value or further member.
const VALUE: usize = 56;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the document contains too many values")]
pub struct TooManyValues;

/// The memory for documents that are kept together, such as those of all versions of a provider.
#[derive(Debug)]
pub struct DocumentRoom(usize);

impl Default for DocumentRoom {
    fn default() -> Self {
        Self(4 * LIMIT)
    }
}

impl DocumentRoom {
    /// Refuses a document for which there is no room left.
    pub fn take(&mut self, document: &[u8]) -> Result<(), TooManyValues> {
        let needed = memory_for(document);
        self.0 = self.0.checked_sub(needed).ok_or(TooManyValues)?;
        Ok(())
    }

    /// Returns room for bytes that are already kept elsewhere.
    pub(super) fn give_back(&mut self, bytes: usize) {
        self.0 += bytes;
    }
}

/// The memory for a document.
pub(super) fn memory_for(document: &[u8]) -> usize {
    document.len() + weight(document)
}

/// Refuses a document whose values would need too much memory.
pub(super) fn weigh(document: &[u8]) -> Result<(), TooManyValues> {
    if weight(document) > LIMIT { Err(TooManyValues) } else { Ok(()) }
}

/// The memory for the values of a document, estimated from its punctuation outside of strings.
fn weight(document: &[u8]) -> usize {
    let mut weight = 0;
    let (mut in_string, mut escaped) = (false, false);
    for &byte in document {
        if in_string {
            in_string = escaped || byte != b'"';
            escaped = !escaped && byte == b'\\';
            continue;
        }
        weight += match byte {
            b'{' => OBJECT,
            b'[' | b',' | b':' => VALUE,
            _ => 0,
        };
        in_string = byte == b'"';
    }
    weight
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refuses_flood_of_small_values() {
        let many = LIMIT / VALUE + 1;
        for (value, count) in [("0,", many), ("[", many), ("{},", LIMIT / OBJECT + 1)] {
            let document = format!("[{}0]", value.repeat(count));
            assert_eq!(weigh(document.as_bytes()), Err(TooManyValues), "{value}");
        }
    }

    #[test]
    fn many_small_documents_do_not_fill_the_memory() {
        let mut room = DocumentRoom::default();
        let document = format!("[{}0]", "0,".repeat(LIMIT / VALUE / 2));
        let taken = (0..100).take_while(|_| room.take(document.as_bytes()).is_ok()).count();
        assert!((2..8).contains(&taken), "{taken}");
    }

    #[test]
    fn text_weighs_nothing_whatever_it_holds() {
        for text in [",", "{", r#"\""#, r"\\", r#"\",{"#] {
            let document = format!("[\"{}\"]", text.repeat(LIMIT / VALUE + 1));
            assert_eq!(weigh(document.as_bytes()), Ok(()), "{text}");
        }
    }

    #[test]
    fn long_list_of_versions_is_light() {
        let platforms = r#"{"os":"linux","arch":"amd64"},"#.repeat(14);
        let version = format!(
            r#"{{"version":"5.100.0","protocols":["5.0"],"platforms":[{platforms}{{}}]}},"#
        );
        let document = format!("{{\"versions\":[{}{{}}]}}", version.repeat(4000));
        assert_eq!(weigh(document.as_bytes()), Ok(()));
    }
}
