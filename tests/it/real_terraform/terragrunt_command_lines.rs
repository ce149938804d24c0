//! No spelling of Terragrunt's options or variables turns off the gate or the mirror.

use provender_test_support::Reply;

use super::terragrunt_gate::{deny, take_log, write_hooked_units};
use super::terragrunt_mirror::Origins;

/// Options that change no selection, with values that look like commands.
const OPTIONS: [&str; 9] = [
    "",
    "--log-level info",
    "-log-level=info",
    "--no-color",
    "--log-custom-format find",
    "--log-format bare --non-interactive",
    "--no-color=false --log-level info",
    "--log-custom-format version --log-level warn",
    "--log-custom-format stack",
];

/// Calls in `live` that plan the unit `UNIT`, or all units. `OPTIONS` stands for one of those.
const CALLS: [&str; 19] = [
    "terragrunt OPTIONS plan --working-dir UNIT",
    "terragrunt --working-dir=UNIT OPTIONS run plan",
    "terragrunt run OPTIONS -working-dir UNIT -- plan -out find",
    "terragrunt run OPTIONS --working-dir UNIT --all=false -- plan",
    "terragrunt run OPTIONS --working-dir UNIT --all=0 --source-update=F -- plan -out stack",
    "terragrunt OPTIONS plan --config UNIT/terragrunt.hcl",
    "TG_WORKING_DIR=UNIT terragrunt OPTIONS plan",
    "TERRAGRUNT_WORKING_DIR=UNIT terragrunt OPTIONS plan",
    "TG_WORKING_DIR=UNIT TG_ALL=true terragrunt OPTIONS plan",
    "TG_FILTER=UNIT terragrunt OPTIONS plan",
    "TG_FILTER=UNIT TG_AUTH_PROVIDER_CMD='echo {}' terragrunt OPTIONS run -- plan",
    "TG_ALL=True terragrunt OPTIONS plan",
    "TG_GRAPH=1 terragrunt OPTIONS run --working-dir UNIT -- plan",
    "TG_NO_DISCOVERY_AUTH_PROVIDER_CMD=T terragrunt OPTIONS run -a plan",
    "TG_CTX_AUTH_PROVIDER_CACHE_KEY=x terragrunt OPTIONS plan --working-dir UNIT",
    "terragrunt OPTIONS run --filter UNIT -auth-provider-cmd 'echo {}' -- plan",
    "terragrunt OPTIONS plan --filter=UNIT",
    "terragrunt OPTIONS run --all=T --no-discovery-auth-provider-cmd=0 --auth-provider-cmd='echo {}' plan",
    "terragrunt OPTIONS exec --in-download-dir --working-dir UNIT -- sh run.sh --help --working-dir x",
];

/// Tries each call with other options for each `round`.
fn assert_gate_and_mirror_apply(round: usize) {
    let Some(mut origins) = Origins::new() else { return };
    let rule = write_hooked_units(&origins);
    origins.lock_and_mirror(&[]);
    deny(&origins, &rule);
    origins.live.base.context.env("TG_NO_CAS", "true");
    if !origins.live.is_current() {
        // Terragrunt 1.0 has `--no-discovery-auth-provider-cmd` only as an experiment.
        origins.live.base.context.env("TG_EXPERIMENT", "opt-out-auth");
    }
    origins.git_host.intercept(|_| Some(Reply::status(403)));
    origins.git_host.clear_requests();

    for (index, call) in CALLS.iter().enumerate() {
        for unit in ["good", "bad"] {
            let options = OPTIONS[(index * (round + 1) + round) % OPTIONS.len()];
            let line = call.replace("OPTIONS", options).replace("UNIT", unit);
            let script = format!("cd live && {line}");
            let outcome =
                origins.context().run(["exec", "--mirror", "../mirror", "--", "sh", "-c", &script]);

            let ran = take_log(&origins);
            assert!(!ran.contains(&"bad".to_owned()), "{line}: {outcome}");
            // Terragrunt 1.0 gives up a graph if any unit fails while it searches for dependents.
            let may_stop = unit == "bad" || (line.contains("GRAPH") && !origins.live.is_current());
            assert!(may_stop || ran == ["good"], "{line}: {outcome}");
            assert_eq!(origins.git_host.request_lines(), [""; 0], "{line}: {outcome}");
            origins.live.git(&["clean", "--quiet", "-ffdX"]);
        }
    }
}

#[test]
fn gate_and_mirror_apply_to_each_call() {
    assert_gate_and_mirror_apply(0);
}

#[test]
fn gate_and_mirror_apply_with_other_options() {
    assert_gate_and_mirror_apply(1);
}
