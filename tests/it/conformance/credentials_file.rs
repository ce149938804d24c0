//! `credentials-file.json`, operations: the exact bytes that terraform writes.

use provender_foundation::secret::Secret;
use provender_protocols::credentials::{CredentialsFile, CredentialsFileError};
use serde_json::Value;

use super::support::{Report, check_eq, text_at, vector_file};

#[test]
fn edits_give_the_bytes_that_terraform_writes() {
    let document = vector_file("credentials-file.json");
    let mut report = Report::new("credentials-file.json operations");
    for case in document["operations"].as_array().unwrap() {
        report.case(text_at(case, "name"), operation(case));
    }

    report.finish();
}

fn operation(case: &Value) -> Result<(), String> {
    let before = case["before"].as_str();
    let operation = &case["operation"];
    let host = text_at(operation, "host").parse().unwrap();

    let mut file = match CredentialsFile::parse(before.unwrap_or_default().as_bytes()) {
        Ok(file) => file,
        Err(error) => return refused(case, &error),
    };
    if let Some(kind) = case["error_kind"].as_str() {
        return Err(format!("no error, expected {kind}"));
    }

    if text_at(operation, "op") == "store" {
        file.insert(&host, &Secret::new(text_at(operation, "token")));
    } else if !file.remove(&host) {
        return check_eq(&Some(true), &case["nothing_stored"].as_bool());
    }

    check_eq(&Some(file.render().as_str()), &case["after"].as_str())
}

/// Checks a parse error. When they remove a token, the tools treat an unparsable file as empty.
fn refused(case: &Value, error: &CredentialsFileError) -> Result<(), String> {
    let expected = case["error_kind"].as_str();
    let is_expected = match error {
        CredentialsFileError::CredentialsNotObject => expected == Some("credentials_not_object"),
        CredentialsFileError::NotAnObject => {
            matches!(expected, Some("unparsable" | "peer_crash"))
        }
        CredentialsFileError::Syntax(_) => {
            expected == Some("unparsable") || case["nothing_stored"] == true
        }
        CredentialsFileError::TooDeep | CredentialsFileError::SeveralCredentials => false,
    };

    if is_expected { Ok(()) } else { Err(format!("got {error}, expected {expected:?}")) }
}
