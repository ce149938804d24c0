//! The page that the browser shows at the end of a login.

use maud::Render as _;

/// A success or failure message. Its text is escaped when it is rendered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ResultPage {
    title: String,
    text: String,
    is_success: bool,
}

impl ResultPage {
    pub(crate) fn success(text: impl Into<String>) -> Self {
        Self { title: "Logged in".to_owned(), text: text.into(), is_success: true }
    }

    pub(crate) fn failure(text: impl Into<String>) -> Self {
        Self { title: "Not logged in".to_owned(), text: text.into(), is_success: false }
    }

    pub(crate) fn is_success(&self) -> bool {
        self.is_success
    }

    pub(crate) fn to_html(&self) -> String {
        let title = self.title.render().0;
        let text = self.text.render().0;
        let colour = if self.is_success { "#1a7f37" } else { "#cf222e" };

        format!(
            "<!doctype html>\n<html lang=\"en\">\n<head><meta charset=\"utf-8\"><title>{title} - provender</title>\n\
             <style>body{{font:1.1em/1.5 sans-serif;max-width:36em;margin:4em auto;padding:0 1em}}h1{{color:{colour}}}</style></head>\n\
             <body><h1>{title}</h1><p>{text}</p></body>\n</html>\n"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_from_a_server_is_escaped() {
        let html = ResultPage::failure("<script>\"x\"&'y'</script>").to_html();
        assert!(html.contains("&lt;script&gt;&quot;x&quot;&amp;'y'&lt;/script&gt;"), "{html}");
    }
}
