//! Hosts that limit the rate of requests.

use std::time::Duration;

use provender_test_support::fixtures::faults::{FaultFixture, NET_VERSION};
use provender_test_support::fixtures::names::{HOST, LINUX, OTHER_HOST};
use provender_test_support::process::owned_arguments;
use provender_test_support::registry::paths;
use provender_test_support::{Fault, ProviderSpec, Reply, TestRegistry, When};

fn provider(address: &str) -> ProviderSpec {
    ProviderSpec::new(address).version(NET_VERSION).payload_size(1000)
}

#[test]
fn limited_host_does_not_hold_up_another() {
    let other = TestRegistry::new([provider("acme/dns")]);
    let mut fixture = FaultFixture::new(provider("acme/net"));
    let blocks = [fixture.registry.host_block(HOST), other.host_block(OTHER_HOST)].concat();
    fixture.cx.config(&blocks);
    let ca_file = format!("--ca-file={}", other.ca_file().display());

    let archive = paths::archive("acme/net", NET_VERSION, LINUX);
    let limit = Fault::retry_after(429, "60");
    fixture.registry.fault_when(&archive, When::First(1), limit);

    // There is one permit for all packages. The rate-limited package gets it first, and must
    // release it while it waits.
    let net = format!("{HOST}/acme/net");
    let dns = format!("{OTHER_HOST}/acme/dns");
    let arguments = ["mirror", "--to=mirror", "--platform=linux_amd64", "--jobs=1", "-v"];
    let arguments = [owned_arguments(arguments), owned_arguments([&ca_file, &net, &dns])].concat();

    let running = fixture.cx.spawn_interactive(&arguments);
    fixture.registry.wait_for(&archive, 1);
    running.wait_for_line(|line| line.contains(&format!("mirrored `{dns}`")));

    assert_eq!(fixture.registry.requests_for(&archive).len(), 1);
}

#[test]
fn mirror_succeeds_with_a_host_that_allows_one_request_at_a_time() {
    let addresses: Vec<String> = (0..6).map(|number| format!("acme/p{number}")).collect();
    let mut builder = TestRegistry::builder();
    for address in &addresses {
        builder = builder.provider(provider(address));
    }
    let fixture = FaultFixture::from_builder(builder);

    fixture.registry.intercept(|request| {
        (request.concurrent > 0).then(|| Reply::status(429).header("Retry-After", "1"))
    });

    // On a slow machine no requests may overlap, so one of them is limited in any case.
    let limited = paths::download(&addresses[0], NET_VERSION, LINUX);
    fixture.registry.fault_when(&limited, When::First(1), Fault::retry_after(429, "1"));

    // Make the downloads slow enough to overlap.
    let slow = Fault::Slow { chunk: 200, pause: Duration::from_millis(20) };
    for address in &addresses {
        let archive = paths::archive(address, NET_VERSION, LINUX);
        fixture.registry.fault(&archive, slow.clone());
    }

    let arguments = owned_arguments(["mirror", "--to=mirror", "--platform=linux_amd64"]);
    let targets = addresses.iter().map(|address| format!("{HOST}/{address}"));
    let arguments: Vec<String> = arguments.into_iter().chain(targets).collect();
    fixture.measure(&arguments).outcome.expect_code(0);

    assert!(fixture.registry.requests_for(&limited).len() > 1);
}
