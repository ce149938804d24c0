//! The server's web pages, as HTML and in headless Chromium.

use std::fs;
use std::time::Duration;

use provender_test_support::archive::archive_digest;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::fixtures::served_mirror::{assert_has, get_html, mirror_to};
use provender_test_support::serve::{MirrorServer, TOKEN};
use provender_test_support::signing::Signer;
use provender_test_support::{ProviderSpec, TestContext};
use serde_json::{Value, json};

use super::browser::Browser;

const HOSTILE: &str = r#""'></title><img src=x onerror=alert(1)><script>alert(1)</script>"#;
const HOSTILE_AS_TEXT: &str = "&lt;img src=x onerror=alert(1)&gt;&lt;script&gt;alert(1)";

pub(super) fn write_catalog(cx: &TestContext, id: &str, entries: &[Value]) {
    let catalog = json!({ "format": 1, "id": id, "keys": [], "entries": entries });
    cx.write(&format!("mirror/catalogs/{id}.json"), catalog.to_string());
}

#[test]
fn chromium_shows_a_search_a_provider_and_a_hostile_name_as_text() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("2.0.0");
    let fixture = Fixture::with_providers([net, ProviderSpec::new("acme/dns").version("1.0.0")]);
    for address in [format!("{NET}@1.0.0"), format!("{NET}@2.0.0"), format!("{HOST}/acme/dns")] {
        mirror_to(&fixture, "mirror", &address);
    }

    let cx = &fixture.cx;
    let Some(mut browser) = Browser::start(cx) else { return };
    let source = format!("git.example.test/net{HOSTILE}");
    let id = format!("git/{}", archive_digest(source.as_bytes()));
    // Git allows no space in the name of a tag.
    let refs = json!({ format!("refs/tags/{}", HOSTILE.replace(' ', "/")): "1".repeat(40) });
    let repository = json!({ "source": source, "refs": refs, "bundles": [] });
    write_catalog(cx, &id, &[json!({ "contents": { "repository": repository } })]);

    cx.write("provender.hcl", format!("deny \"{NET}@1.0.0\" {{ reason = {} }}", json!(HOSTILE)));
    let server = MirrorServer::start(cx, "mirror");

    let provider = format!("-/providers/{NET}");
    let source = format!("source  = \"<span class=\"string\">{NET}<");
    let link = format!("\"{provider}\"");
    // The script has shown the button, so the content security policy allows it.
    let button = "aria-live=\"polite\">Copy";
    let pages = [
        ("search", "?q=NET", vec!["2 results", &link, "1 denied"]),
        ("provider", &provider, vec![&source, LINUX, " KiB", ">denied<", ">today<", button]),
        ("hostile", &format!("-/{id}"), vec!["git::https://git.example.test/net", button]),
    ];

    for (name, path, expected) in &pages {
        browser.open(&format!("{}{path}", server.url));
        browser.save_screenshot(name);

        let document = browser.evaluate("document.documentElement.outerHTML");
        assert_has(document.as_str().unwrap(), expected, &["acme/dns"]);
        assert_has(document.as_str().unwrap(), &[HOSTILE_AS_TEXT], &["<img src=\"x\"", "<script>"]);
    }
}

#[test]
fn provider_page_explains_the_policy_and_names_no_root_module() {
    let old = Duration::from_hours(30 * 24);
    let net = ProviderSpec::new("acme/net").age(old).version("1.0.0").version("1.1.0");
    let fixture = Fixture::with_providers([net.version("2.0.0").age(Duration::ZERO)]);
    fixture.root_in("secret-project", [("acme/net", "1.0.0")]);
    let mirror = ["mirror", "--root", "secret-project", "--to", "mirror", "--platform", LINUX];
    fixture.run(mirror).expect_code(0);
    let catalog = fixture.cx.read(&format!("mirror/catalogs/providers/{NET}.json"));
    assert!(catalog.contains("secret-project"));

    let rules = format!(
        "min_age = \"7d\"\ndeny \"{NET}@1.1.0\" {{ reason = \"deletes buckets\" }}\n\
         deny \"{HOST}/acme/other\" {{ reason = \"unrelated\" }}\n"
    );
    fixture.cx.write("provender.hcl", rules);

    let arguments = ["serve", "mirror", "--pull-through", "--upstream", HOST];
    let server = MirrorServer::from_command(fixture.cx.command(arguments));
    assert_eq!(server.get(&format!("{NET}/versions")).status(), 200);
    fixture.registry.clear_requests();

    let page = |query: &str| get_html(&server, &format!("-/providers/{NET}{query}"));
    let key = Signer::publisher().key_id();
    let expected =
        [key, "30 days ago", "deletes buckets", "too new until", "../../../../-/style.css"];
    assert_has(&page("").text(), &expected, &["secret-project", "unrelated"]);
    assert_has(&page("?version=2.0.0").text(), &["2.0.0 is held back"], &["required_providers"]);
    assert_has(&get_html(&server, "").text(), &["1 version"], &["secret-project"]);

    assert_eq!(page("?version=9.0.0").status(), 404);
    assert_eq!(get_html(&server, &format!("-/providers/{HOST}/acme/other")).status(), 404);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn pages_need_the_token_and_never_show_it() {
    let fixture = Fixture::standard();
    fs::create_dir(fixture.cx.work_dir().join("mirror")).unwrap();
    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror"]);
    let login = format!("Authorization: Bearer {TOKEN}");

    for path in ["", "-/setup?show=files"] {
        assert_eq!(get_html(&server, path).status(), 401);
        let page = server.send(&format!("GET /{path}"), &[&login, "Accept: text/html"]);
        assert!(page.header("content-security-policy").unwrap().starts_with("default-src 'none'"));
        assert_has(&page.text(), &[&format!("{}settings/provender.tfrc", server.url)], &[TOKEN]);
    }

    assert!(server.send("GET /", &[&login]).text().starts_with("To use this mirror"));
}

#[test]
fn long_lists_have_pages_and_survive_a_damaged_catalog() {
    let Fixture { cx, .. } = Fixture::standard();
    let package = json!({ "sha256": archive_digest(b"x"), "size": 1 });
    let release = |minor| json!({ "version": format!("1.{minor}.0"), "package": package });
    let entries: Vec<_> =
        (0..1000).map(|minor| json!({ "contents": { "module": release(minor) } })).collect();

    let id = |index: usize| format!("modules/{HOST}/acme/m{index:03}/any");
    for index in 0..1000 {
        write_catalog(&cx, &id(index), if index == 0 { &entries } else { &entries[..1] });
    }
    cx.write(&format!("mirror/catalogs/{}.json", id(1)), "damaged");
    // The list offers only a version whose package is intact.
    cx.write(&format!("mirror/{}/1.999.0/module.zip", id(0)), "x");

    let server = MirrorServer::start(&cx, "mirror");
    let page = |path: &str| get_html(&server, path).text();

    assert_has(&page(""), &["Page 1 of 20", "1.999.0", "unreadable", "m049"], &["m050"]);
    assert_has(&page("?q=acme&page=99"), &["?q=acme&amp;page=19", "m999"], &["m949"]);
    assert_has(&page("?q=m12+any"), &["10 results"], &["Page 1"]);
    assert_has(&page("?q=%22%3E%3Cb%3E"), &["Nothing matches"], &["<b>"]);
    assert_has(&page(&format!("-/{}?page=2", id(0))), &[">1.949.0<", ">1.900.0<"], &["1.950.0"]);
}
