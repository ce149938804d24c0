//! Makes text from a server or a helper program safe to print.

/// The maximum number of characters that are kept.
const MAX_LEN: usize = 300;

/// Removes control characters, which could forge lines in a terminal, and truncates the text to 300
/// characters followed by `…`. It does not mask secrets.
pub fn sanitize_server_text(text: &str) -> String {
    let printable = text.chars().filter(|c| !c.is_control());
    let mut sanitized: String = printable.take(MAX_LEN + 1).collect();

    if let Some((end, _)) = sanitized.char_indices().nth(MAX_LEN) {
        sanitized.truncate(end);
        sanitized.push('…');
    }
    sanitized
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_texts_are_truncated() {
        assert_eq!(sanitize_server_text(&"é".repeat(9999)).chars().count(), MAX_LEN + 1);
    }
}
