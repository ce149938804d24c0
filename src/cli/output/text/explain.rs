//! The output of `explain`, as text and in the JSON document.

use serde::Serialize;

use crate::address::Hostname;
use crate::cli::output::lines::Lines;
use crate::cli::output::pluralize;
use crate::provider::{ExplainedHost, ExplainedMethod, Explanation};

/// The result of `explain`.
#[derive(Debug)]
pub struct ExplanationReport<'e> {
    pub explanation: &'e Explanation,
    /// The hosts that the installation methods contact.
    pub hosts: Vec<HostReport>,
}

/// How `explain` reaches a host, and with which credentials.
#[derive(Debug)]
pub struct HostReport {
    pub host: Hostname,
    /// File and line of the `host` block that replaces service discovery.
    pub block: Option<String>,
    /// How the registry was found. `None` if discovery is not used or not allowed.
    pub discovered: Option<ExplainedHost>,
    /// The credentials source in words, never the token.
    pub credentials: String,
}

#[derive(Debug, Serialize)]
pub(crate) struct JsonExplanation {
    address: String,
    dev_override: Option<String>,
    version: Option<String>,
    methods: Vec<JsonMethod>,
    hosts: Vec<JsonHost>,
}

#[derive(Debug, Serialize)]
struct JsonMethod {
    method: String,
    queried: bool,
    reason: String,
    versions: Option<usize>,
    failure: Option<String>,
    package_location: Option<String>,
    fails_in_tools: bool,
}

#[derive(Debug, Serialize)]
struct JsonHost {
    host: String,
    credentials: String,
    host_block: Option<String>,
    discovery: Vec<String>,
    registry: Option<String>,
    failure: Option<String>,
}

pub(crate) fn explanation_lines(report: &ExplanationReport<'_>) -> Lines {
    let explanation = report.explanation;
    let mut lines = Lines::from(format!("`{}`", explanation.addr));
    if let Some(dir) = &explanation.dev_override {
        lines.push(format!(
            "under development: `dev_overrides` takes it from `{}`, so `install` skips it",
            dir.display()
        ));
    }
    let numbered = explanation.methods.iter().zip(1..);
    lines.extend(numbered.map(|(method, number)| format!("{number}. {}", method_line(method))));
    if explanation.methods.is_empty() {
        lines.push("no installation method is configured");
    }
    if let Some(version) = &explanation.version {
        let served = explanation.methods.iter().zip(1..);
        let mut served =
            served.filter_map(|(method, number)| Some((method.package_location.as_ref()?, number)));
        lines.push(match served.next() {
            Some((location, number)) => {
                format!("version {version} comes from {number}: `{location}`")
            }
            None => format!("version {version} would be selected, but no method has it"),
        });
    }
    let mut numbered = explanation.methods.iter().zip(1..);
    if let Some((_, number)) = numbered.find(|(method, _)| method.fails_in_tools) {
        lines.push(format!(
            "`terraform` and `tofu` fail at {number}, because it does not have this version"
        ));
    }
    lines.extend(report.hosts.iter().flat_map(host_lines));
    lines
}

fn method_line(method: &ExplainedMethod) -> String {
    if !method.is_applicable {
        return format!("{}: not queried, {}", method.name, method.reason);
    }
    let result = match (method.version_count, &method.failure) {
        (Some(count), _) => pluralize(count, "version"),
        (None, Some(failure)) => failure.clone(),
        (None, None) => "no response".to_owned(),
    };
    format!("{}: queried, {}; {result}", method.name, method.reason)
}

fn host_lines(host: &HostReport) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(block) = &host.block {
        lines.push(format!("services of `{}` come from the `host` block in `{block}`", host.host));
    }
    if let Some(discovered) = &host.discovered {
        let hops: Vec<String> =
            discovered.redirect_chain.iter().map(|hop| format!("`{hop}`")).collect();
        if !hops.is_empty() {
            let redirect_chain = hops.join(", redirected to ");
            lines.push(format!("services of `{}` come from {redirect_chain}", host.host));
        }
        lines.extend(
            discovered
                .registry
                .iter()
                .map(|url| format!("provider registry of `{}`: `{url}`", host.host)),
        );
        lines.extend(discovered.failure.clone());
    }
    lines.push(format!("credentials for `{}`: {}", host.host, host.credentials));
    lines
}

impl JsonExplanation {
    pub(crate) fn new(report: &ExplanationReport<'_>) -> Self {
        let explanation = report.explanation;
        let path = |dir: &std::path::PathBuf| dir.display().to_string();
        Self {
            address: explanation.addr.to_string(),
            dev_override: explanation.dev_override.as_ref().map(path),
            version: explanation.version.as_ref().map(ToString::to_string),
            methods: explanation.methods.iter().map(JsonMethod::new).collect(),
            hosts: report.hosts.iter().map(JsonHost::new).collect(),
        }
    }
}

impl JsonMethod {
    fn new(method: &ExplainedMethod) -> Self {
        Self {
            method: method.name.clone(),
            queried: method.is_applicable,
            reason: method.reason.clone(),
            versions: method.version_count,
            failure: method.failure.clone(),
            package_location: method.package_location.clone(),
            fails_in_tools: method.fails_in_tools,
        }
    }
}

impl JsonHost {
    fn new(host: &HostReport) -> Self {
        let discovered = host.discovered.as_ref();
        let hops = discovered.into_iter().flat_map(|it| &it.redirect_chain);
        Self {
            host: host.host.to_string(),
            credentials: host.credentials.clone(),
            host_block: host.block.clone(),
            discovery: hops.map(ToString::to_string).collect(),
            registry: discovered.and_then(|it| Some(it.registry.as_ref()?.to_string())),
            failure: discovered.and_then(|it| it.failure.clone()),
        }
    }
}
