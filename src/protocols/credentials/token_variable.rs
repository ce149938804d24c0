//! Converts between the names of `TF_TOKEN_*` variables and hosts (facts/login 4.6).

use provender_foundation::address::Hostname;
use provender_settings::TF_TOKEN_PREFIX;

/// The host that a variable is for, or `None` if it is not a token variable with a valid host.
///
/// `__` stands for a hyphen, and any other `_` for a dot. The result is converted like a host name
/// for display, so that punycode, which works in a POSIX shell, stands for the Unicode host name.
pub(crate) fn parse_token_variable(variable: &str) -> Option<Hostname> {
    let encoded = variable.strip_prefix(TF_TOKEN_PREFIX)?;
    let name = encoded.replace("__", "-").replace('_', ".");
    // Like the tools, silently ignore names that are not hosts. They may belong to another program.
    Hostname::lenient_display(&name).parse().ok()
}

/// The name of the variable for `host`, if a POSIX shell can set it. There is none for a host with
/// a port.
pub fn token_variable_name(host: &Hostname) -> Option<String> {
    let name = host.for_comparison();
    let is_allowed = |byte: u8| matches!(byte, b'.' | b'-') || byte.is_ascii_alphanumeric();
    if !name.bytes().all(is_allowed) {
        return None;
    }

    Some(format!("{TF_TOKEN_PREFIX}{}", name.replace('-', "__").replace('.', "_")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_exact_prefix_counts() {
        for name in ["tf_token_example_com", "TF_TOKENexample_com", "TF_TOKEN_", "PATH"] {
            assert_eq!(parse_token_variable(name), None, "{name}");
        }
    }

    #[test]
    fn variable_name_round_trips_to_its_host() {
        for name in ["example.com", "my-reg.example.com", "café.fr", "straße.de", "a--b.example"]
        {
            let host: Hostname = name.parse().unwrap();
            let variable = token_variable_name(&host).unwrap();
            assert_eq!(parse_token_variable(&variable), Some(host), "{variable}");
        }

        assert_eq!(token_variable_name(&"localhost:8443".parse().unwrap()), None);
    }
}
