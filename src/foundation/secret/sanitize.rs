//! Makes text from a server or a helper program safe to print.

use crate::secret::known::excerpt;

/// The maximum number of characters that are kept.
const MAX_LEN: usize = 300;

/// Removes control characters, which could forge lines in a terminal, and truncates the text to 300
/// characters followed by `…`. It masks only the secrets that [`excerpt`] does.
pub fn sanitize_server_text(text: &str) -> String {
    excerpt(&text.replace(char::is_control, ""), MAX_LEN)
}

/// Whether the character breaks a line, controls a terminal, is invisible, or reorders text, which
/// could make one address look like another.
pub fn is_deceptive(c: char) -> bool {
    if c.is_ascii() {
        return c.is_ascii_control();
    }

    c.is_control()
        || matches!(c,
            '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{115f}'..='\u{1160}' | '\u{17b4}'..='\u{17b5}'
            | '\u{180b}'..='\u{180f}' | '\u{200b}' | '\u{200e}'..='\u{200f}' | '\u{2028}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}' | '\u{2800}' | '\u{3164}' | '\u{feff}' | '\u{ffa0}'
            | '\u{fff0}'..='\u{fffb}' | '\u{1d173}'..='\u{1d17a}' | '\u{e0000}'..='\u{e0fff}'
        )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_texts_are_truncated() {
        assert_eq!(sanitize_server_text(&"é".repeat(9999)).chars().count(), MAX_LEN + 1);
    }
}
