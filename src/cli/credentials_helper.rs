//! The program called as `terraform-credentials-provender`: a credentials helper that stores tokens
//! in the keyring, and renews them (facts/login 4.8).
//!
//! Hostile input: none is expected, because only the tools call it. Even so, the input is limited
//! in size and must be a single object, and members that cannot be stored are refused instead of
//! silently lost.

use std::ffi::OsString;
use std::io::{self, Read};
use std::path::Path;
use std::process;

use serde_json::Value;
use tokio::runtime::Builder;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::secret::{Secret, sanitize_server_text};
use provender_packages::context::helper_http_client;
use provender_protocols::credentials::{CredentialsResponse, HELPER_PROGRAM, KeyringLogins};
use provender_settings::Environment;

use crate::exit_codes::exit_code;
use crate::interrupt::thread_start_error;
use crate::output::Printer;

/// The limit for standard input, which is far larger than any credentials object.
const MAX_INPUT_BYTES: u64 = 1 << 20;

/// Whether the program was called by the name of the helper, with or without a version suffix.
pub(super) fn is_helper_call(args: &[OsString]) -> bool {
    let name = args.first().map(Path::new).and_then(Path::file_name);
    let name = name.unwrap_or_default().to_string_lossy().to_ascii_lowercase();
    let name = name.strip_suffix(".exe").unwrap_or(&name);

    let rest = name.strip_prefix(HELPER_PROGRAM);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with("_v"))
}

/// Serves one request of `terraform` or `tofu`. Arguments from the `credentials_helper` block come
/// before the verb and are ignored.
pub(super) fn run_helper(args: &[OsString], printer: &Printer) -> process::ExitCode {
    let mut words = args.iter().skip(1).rev().map(|word| word.to_string_lossy());
    let host = words.next();
    let verb = words.next();

    let result = match (verb.as_deref(), host.as_deref()) {
        (Some(verb), Some(host)) => execute(verb, host),
        (_, _) => Err(usage_error()),
    };

    match result {
        Ok(Some(object)) => printer.print_secret(&object),
        Ok(None) => {}
        Err(error) => {
            printer.error(&error);
            return process::ExitCode::from(exit_code(error.kind()));
        }
    }

    let is_written = printer.take_write_error().is_none();
    process::ExitCode::from(u8::from(!is_written))
}

fn usage_error() -> Diagnostic {
    ErrorKind::Local
        .error("a credentials helper expects the arguments `get`, `store` or `forget`, and a host")
}

fn execute(verb: &str, host: &str) -> Result<Option<Secret>, Diagnostic> {
    if !matches!(verb, "get" | "store" | "forget") {
        return Err(usage_error());
    }

    let host = parse_host(host)?;
    let environment = Environment::from_process();
    let logins = KeyringLogins::new(&environment).ok_or_else(|| {
        let message = "cannot find the user's data directory without a home directory";
        ErrorKind::Local.error(message).hint("set `HOME`")
    })?;

    let runtime = Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| thread_start_error(&error))?.block_on(async {
        match verb {
            "get" => {
                let token = logins.token(&host, &helper_http_client(&environment)?).await?;
                Ok(Some(Secret::new(CredentialsResponse::new(token.as_ref()).render())))
            }
            "store" => logins.store_token(&host, parse_token(&read_input()?)?).await.map(|()| None),
            _ => logins.forget(&host).await.map(|()| None),
        }
    })
}

/// Parses a host name from the tools. They pass it in punycode, which the parser of `Hostname`
/// rejects.
fn parse_host(text: &str) -> Result<Hostname, Diagnostic> {
    Hostname::lenient_display(text).parse().map_err(|_| {
        ErrorKind::Local.error(format!("`{}` is not a host name", sanitize_server_text(text)))
    })
}

/// Reads all of the input, even if it is unusable, so that the tool does not get a broken pipe.
fn read_input() -> Result<Vec<u8>, Diagnostic> {
    let mut bytes = Vec::new();
    let mut stdin = io::stdin().lock();
    stdin.by_ref().take(MAX_INPUT_BYTES).read_to_end(&mut bytes).map_err(|error| {
        ErrorKind::Local.error("cannot read the credentials to store").caused_by(&error)
    })?;

    Ok(bytes)
}

fn parse_token(input: &[u8]) -> Result<Secret, Diagnostic> {
    let no_token = || {
        ErrorKind::Local
            .error("the credentials to store are not a JSON object with a string `token`")
    };

    let value: Value = serde_json::from_slice(input).map_err(|_| no_token())?;
    let fields = value.as_object().ok_or_else(no_token)?;

    if let Some(name) = fields.keys().find(|name| *name != "token") {
        let message =
            format!("cannot store the member `{}` of the credentials", sanitize_server_text(name));
        return Err(ErrorKind::Local.error(message));
    }

    let token = fields.get("token").and_then(Value::as_str);
    token.map(Secret::new).ok_or_else(no_token)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn helper_mode_depends_on_the_program_name() {
        for (name, is_helper) in [
            ("/h/.terraform.d/plugins/terraform-credentials-provender", true),
            ("terraform-credentials-provender.exe", true),
            ("terraform-credentials-provender_v1.2.3", true),
            ("terraform-credentials-provenders", false),
            ("/terraform-credentials-provender/provender", false),
            ("provender", false),
        ] {
            assert_eq!(is_helper_call(&[name.into()]), is_helper, "{name}");
        }
        assert!(!is_helper_call(&[]));
    }

    #[test]
    fn credentials_that_cannot_be_stored_are_rejected() {
        assert_eq!(parse_token(br#"{"token":"t"}"#).unwrap(), Secret::new("t"));
        for input in ["", "null", "[]", "{}", r#"{"token":1}"#, r#"{"token":"t","x":1}"#, "{} {}"] {
            assert!(parse_token(input.as_bytes()).is_err(), "{input}");
        }
    }

    #[test]
    fn punycode_host_names_are_accepted() {
        let host = parse_host("xn--bcher-kva.example:8080").unwrap();
        assert_eq!(host, "bücher.example:8080".parse().unwrap());
    }
}
