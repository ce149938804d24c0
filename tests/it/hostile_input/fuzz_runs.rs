//! A test for each target.

use provender_test_support::fuzz_targets::{TARGETS, Target};

use super::mutation::fuzz;

macro_rules! fuzz_tests {
    ($($name:ident)*) => {
        $(
            #[test]
            fn $name() {
                fuzz(target(stringify!($name)));
            }
        )*

        #[test]
        fn every_target_has_a_test() {
            let names: Vec<&str> = TARGETS.iter().map(|target| target.name).collect();
            assert_eq!(names, [$(stringify!($name)),*]);
        }
    };
}

fuzz_tests! {
    versions addresses names
    lock_file project_file shasums registry_responses discovery_response mirror_documents catalog receipt
    module_configuration state cli_configuration
    terragrunt_unit
    server_request upload
    native_syntax
    login_service login_responses credentials
    module_source module_responses module_lock module_archive
    archive signing_key signature
    http_responses
}

fn target(name: &str) -> &'static Target {
    TARGETS.iter().find(|target| target.name == name).expect("it is in the list")
}
