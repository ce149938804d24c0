//! `terraform init` finds what `provender install --recursive` placed in each root module.

use provender_test_support::TestRegistry;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, configuration, current_platform, package_requests, portable_provider,
};
use provender_test_support::registry::paths;

#[test]
fn init_requests_no_package_in_any_root_module() {
    for option in ["--no-progress", "--no-cache"] {
        let net = portable_provider("acme/net").version("1.0.0").version("1.2.0");
        let registry = TestRegistry::new([net, portable_provider("acme/dns").version("2.0.0")]);
        let Some(fixture) = RealToolFixture::with_registry(&registry) else {
            return;
        };

        let net = format!("{HOST}/acme/net");
        let dns = format!("{HOST}/acme/dns");
        let call = "module \"near\" {\n  source = \"../../modules/near\"\n}\n";
        let prod = configuration(&[(&net, "~> 1.0")]) + call;
        fixture.context.write("envs/prod/main.tf", prod);
        fixture.root("envs/test", &[(&net, ">= 1.0.0")]);
        fixture.root("modules/near", &[(&dns, "")]);

        fixture.provender(&["install", "--recursive", option]);
        let archive = paths::archive("acme/net", "1.2.0", &current_platform());
        assert_eq!(registry.requests_for(&archive).len(), 1);
        assert_eq!(fixture.lock("modules/near"), "");

        for dir in ["envs/prod", "envs/test"] {
            let lock = fixture.lock(dir);
            registry.clear_requests();

            let outcome = fixture.init(dir);
            assert!(outcome.stdout.contains("Using previously-installed"), "{outcome}");
            assert_eq!(package_requests(&registry), [""; 0], "{outcome}");
            assert_eq!(fixture.lock(dir), lock);

            let readonly = ["init", "-no-color", "-lockfile=readonly"];
            fixture.terraform(dir, &readonly).expect_code(0);
            let providers = fixture.terraform(dir, &["providers"]).expect_code(0);
            assert!(providers.stdout.contains(&net), "{providers}");
        }
    }
}
