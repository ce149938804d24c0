//! `docs/guides/login.md`, with the test in the role of the browser.

use provender_test_support::{InteractiveProcess, OAuthServer, oauth};
use serde_json::json;

use super::example::default_tool;
use super::machine::Machine;
use super::network::Network;
use super::page::{INTRODUCTION, LOGIN_GUIDE, Page, read_text};

#[test]
fn commands_work_in_order() {
    let Some(tool) = default_tool() else { return };
    let network = Network::start();
    let laptop = Machine::new(&network, &tool);
    let issuer = OAuthServer::new("from-browser");
    issuer.serve_at(&network.registry, &json!({}));
    issuer.confirm_origins(&network.registry, &laptop.context);

    let host = network.registry.host();
    let text = read_text(LOGIN_GUIDE).replace("registry.example.com", &host);
    let mut page = Page::parse(LOGIN_GUIDE, &text);
    let stored_token = || laptop.try_run(&format!("provender auth token {host}")).stdout;

    let [login] = page.steps(INTRODUCTION);
    let command = format!("{} --no-browser", login.commands.join("\n"));
    let process = InteractiveProcess::start(laptop.shell(&command));
    oauth::browse(&process.wait_for_url());
    process.wait().expect_code(0);
    assert_eq!(stored_token().trim(), "from-browser");

    let [status] = page.steps("Check the login");
    assert!(laptop.follow(&status).contains("credentials.tfrc.json"));

    laptop.follow_all(&page.section("Log out"));
    assert_eq!(stored_token(), "");

    laptop.context.write("token.txt", "from-file\n");
    laptop.follow_all(&page.section("Store a token that you already have"));
    assert_eq!(stored_token().trim(), "from-file");

    laptop.run("export TOKEN=from-variable");
    laptop.follow_all(&page.section("Tokens in CI"));
    assert_eq!(laptop.run("provender auth token registry.example.com").trim(), "from-variable");
    page.finish();
}
