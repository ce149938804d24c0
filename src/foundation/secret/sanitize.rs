//! Makes text from a server or a helper program safe to print.

use crate::secret::known::excerpt;

/// The maximum number of characters that are kept.
const MAX_LEN: usize = 300;

/// Removes control characters, which could forge lines in a terminal, and truncates the text to 300
/// characters followed by `…`. It masks only the secrets that [`excerpt`] does.
pub fn sanitize_server_text(text: &str) -> String {
    excerpt(&text.replace(char::is_control, ""), MAX_LEN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_texts_are_truncated() {
        assert_eq!(sanitize_server_text(&"é".repeat(9999)).chars().count(), MAX_LEN + 1);
    }
}
