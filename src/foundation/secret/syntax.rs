//! Finds the getter, the scheme and the host in a text that need not be a valid URL.

/// The characters that end the host part of a URL. A backslash does so only for some parsers.
pub(super) const AUTHORITY_ENDS: [char; 3] = ['/', '?', '#'];

/// Whether the character can be part of a scheme, user or host name.
pub(super) fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || "+-._%".contains(c)
}

/// The length of the name at the start of `text`.
pub(super) fn name_length(text: &str) -> usize {
    text.find(|c| !is_name_char(c)).unwrap_or(text.len())
}

/// The length of all getters, such as `git::`, before a URL.
pub(super) fn getter_length(url: &str) -> usize {
    let mut length = 0;
    loop {
        let name = name_length(&url[length..]);
        if name == 0 || !url[length + name..].starts_with("::") {
            return length;
        }
        length += name + 2;
    }
}

/// The length of `SCHEME://` or `//`, or 0 if there is none. After `https:`, URL parsers accept any
/// number of slashes and backslashes.
pub(super) fn scheme_length(url: &str) -> usize {
    let name = name_length(url);
    let after_colon = if name > 0 { url[name..].strip_prefix(':') } else { None };
    let Some(rest) = after_colon else {
        return if url.starts_with("//") { 2 } else { 0 };
    };

    let slashes = rest.len() - rest.trim_start_matches(['/', '\\']).len();
    if ["http", "https"].contains(&url[..name].to_ascii_lowercase().as_str()) {
        name + 1 + slashes
    } else if slashes >= 2 {
        // `file:///a` has no host, and the third slash starts the path.
        name + 3
    } else {
        0
    }
}

/// Whether the text could be a host with an optional port.
pub(super) fn is_host(text: &str) -> bool {
    let port = match text.strip_prefix('[') {
        Some(address) => address.split_once(']').map(|(_, port)| port),
        None => Some(text.find(':').map_or("", |at| &text[at..])),
    };

    port.is_some_and(|port| {
        port.is_empty()
            || port
                .strip_prefix(':')
                .is_some_and(|port| port.bytes().all(|byte| byte.is_ascii_digit()))
    })
}

/// Whether the text is clearly a host, and not just possibly one.
pub(super) fn is_definitely_host(text: &str) -> bool {
    let name = text.rsplit_once(':').map_or(text, |(name, _)| name);
    let (_, last) = name.rsplit_once('.').unwrap_or_default();
    let is_top_level = last.len() > 1 && last.bytes().all(|byte| byte.is_ascii_alphabetic());
    let is_address = name.starts_with('[') || name.parse::<std::net::Ipv4Addr>().is_ok();

    is_host(text) && (is_top_level || is_address || name == "localhost")
}
