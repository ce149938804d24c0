//! The gate's answer to Terragrunt. The output of the user's command is credentials, so it is never
//! logged (promise 5).

use std::process::{ExitStatus, Output, Stdio};

use serde_json::{Map, Value};

use provender_configuration::split_words;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::process::user_command;
use provender_settings::{Environment, environment};

use super::GateCall;
use crate::invocation::Invocation;

impl GateCall {
    /// Runs the user's command for credentials; without one, the answer is empty. Blocks the thread.
    pub fn answer(&self, environment: &Environment) -> Result<Output, Diagnostic> {
        let Some(line) = &self.gate.user_command else {
            return Ok(Output {
                status: ExitStatus::default(),
                stdout: b"{}".into(),
                stderr: Vec::new(),
            });
        };

        let failure = || ErrorKind::Local.error("cannot run Terragrunt's command for credentials");
        let words = split_words(line).unwrap_or_default();
        let (program, args) = words.split_first().ok_or_else(|| {
            failure().hint("close all quotes in it, and quote characters such as `;` and `(`")
        })?;

        let mut command = user_command(program.as_ref());
        Invocation::replaced_variables(environment).restore(&mut command, environment);
        command.env_remove(environment::PROVENDER_EXEC_MIRROR);
        command.args(args).stdin(Stdio::inherit()).stderr(Stdio::inherit());

        let mut output = command.output().map_err(|error| failure().caused_by(&error))?;
        if let Some(text) = without_cache(&output.stdout) {
            output.stdout = text;
        }
        Ok(output)
    }
}

/// `answer` without a request to reuse it for other units, which would then not reach the gate; `None`
/// if it has none. A negative `ttl` only asks for a second call, with a key.
fn without_cache(answer: &[u8]) -> Option<Vec<u8>> {
    let mut members: Map<String, Value> = serde_json::from_slice(answer).ok()?;
    let count = members.len();

    // Go ignores the case of a member's name.
    members.retain(|name, value| {
        !name.eq_ignore_ascii_case("cache") || value["ttl"].as_f64().is_some_and(|ttl| ttl < 0.0)
    });
    (members.len() < count).then(|| Value::Object(members).to_string().into_bytes())
}
