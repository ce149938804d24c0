//! What a visitor does in Chromium: signing in, searching, following links, and using the keyboard.

use std::fs;

use serde_json::{Value, json};
use url::form_urlencoded::byte_serialize;

use provender_test_support::archive::{ArchiveEntry, archive_digest, archive_file};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::served_mirror::{
    assert_has, get_html, mirror_module_files, mirror_to, served_archive_path,
};
use provender_test_support::fixtures::sign_in::{cookie, mirror_with_issuer, serve_mirror};
use provender_test_support::serve::{MirrorServer, RawResponse, TOKEN};
use provender_test_support::{TestContext, programs, tree};

use super::browser::Browser;
use super::damage_check::wait_for_home;
use super::pages::write_catalog;

pub(super) const MODULE_PAGE: &str = "-/modules/registry.example.test/acme/vpc/aws";
const SIGN_OUT: &str = "header nav button";

/// A module as `terraform-docs` documents it. Only versions 2 and later have the submodule.
pub(super) fn module_files(version: &str) -> Vec<ArchiveEntry> {
    let long_type = format!("object({{<br/>{}}})", "    name = optional(string)<br/>".repeat(200));
    let readme = format!(
        "See [the notes](#notes).\n\n| Name | Type |\n|---|---|\n\
         | <a name=\"input_zones\"></a> [zones](#input\\_zones) | <pre>{long_type}</pre> |\n\
         | unclosed | <pre>a |\n\n<a name=\"notes\"></a>\n\n<a name='\"><img src=x>'></a>\n\nNotes\n\n\
         [to the sizes](#sizes)\n\n<div id=\"sizes\"></div>\n<table style=\"color: red\">\n\
         <tr><th colspan=\"2\">Sizes</th></tr>\n<tr><td onclick=\"x\">small</td><td>\n\n`t3`\n\n<form><input>\n"
    );
    let zones = "variable \"zones\" {\n  description = <<EOT\n    A `list` of bucket/*/prefix/* for <account>, \
                 see [this](https://docs.example.test/) and [that](javascript:x)\n\n    - one\nEOT\n}\n";
    let others: Vec<_> = (0..40).map(|index| format!("variable \"v{index}\" {{}}\n")).collect();

    let mut files = vec![
        archive_file("sub/README.md", &readme),
        archive_file("sub/main.tf", &(zones.to_owned() + &others.concat())),
    ];
    if !version.starts_with('1') {
        files.push(archive_file("sub/modules/karpenter/main.tf", ""));
    }
    files
}

pub(super) fn serve_module(versions: &[&str]) -> (Fixture, MirrorServer) {
    let mut fixture = Fixture::standard();
    mirror_module_files(&mut fixture, "mirror", versions, &module_files);
    let server = MirrorServer::start(&fixture.cx, "mirror");
    (fixture, server)
}

/// Writes the catalog of a module whose packages are intact, but no archives.
fn write_module(cx: &TestContext, address: &str, versions: &[&str]) {
    for version in versions {
        cx.write(&format!("mirror/modules/{address}/{version}/module.zip"), "x");
    }

    let package = json!({ "sha256": archive_digest(b"x"), "size": 1 });
    let entry =
        |version| json!({ "contents": { "module": { "version": version, "package": package } } });
    write_catalog(
        cx,
        &format!("modules/{address}"),
        &versions.iter().map(entry).collect::<Vec<_>>(),
    );
}

fn post_token(server: &MirrorServer, form: &str, headers: &[&str]) -> RawResponse {
    RawResponse::read(server.begin("POST /-/login/session", headers, form.as_bytes()))
}

#[test]
fn visitor_signs_in_with_a_token_and_out_again() {
    let fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    mirror_to(&fixture, "mirror", NET);
    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror"]);
    let page = format!("{}-/providers/{NET}", server.url);

    browser.open(&page);
    assert_has(&browser.text("main"), &["needs a token", "the token is the password"], &["acme"]);
    browser.save_screenshot("sign-in");

    for (token, expected) in [("wrong", "This token is not valid"), (TOKEN, "required_providers")] {
        sign_in(&mut browser, token);
        assert_has(&browser.text("main"), &[expected], &[]);
    }
    assert_eq!(browser.evaluate("location.href"), page);

    browser.open(&format!("{}nope", server.url));
    assert_eq!(browser.text("h1"), "Not in this mirror");

    browser.follow(SIGN_OUT);
    assert_has(&browser.text("body"), &["You have signed out"], &["Sign out"]);
    browser.open(&page);
    assert_eq!(browser.text("h1"), "Sign in");
}

/// Enters the token on the page to sign in.
fn sign_in(browser: &mut Browser, token: &str) {
    browser.evaluate("document.querySelector('#token').focus()");
    browser.type_text(token);
    browser.follow("main button");
}

#[test]
fn sign_in_at_the_url_of_a_form_leads_to_the_home_page() {
    let fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    mirror_to(&fixture, "mirror", NET);
    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror"]);
    browser.open(&server.url);

    sign_in(&mut browser, "wrong");
    open_again(&mut browser);
    sign_in(&mut browser, TOKEN);
    assert_eq!(browser.evaluate("location.href"), server.url);

    browser.follow(SIGN_OUT);
    open_again(&mut browser);
    sign_in(&mut browser, TOKEN);
    assert_eq!(browser.evaluate("location.href"), server.url);

    // A link must not sign anybody out.
    browser.open(&format!("{}-/login/end", server.url));
    assert_has(&browser.text("body"), &["acme/net", "Sign out"], &[]);
    browser.open(&format!("{}-/login/nope", server.url));
    assert_eq!(browser.text("h1"), "Not in this mirror");
}

/// Requests the URL in the address bar with `GET`, as the Enter key or a restored tab does.
fn open_again(browser: &mut Browser) {
    let url = browser.evaluate("location.href");
    browser.open(url.as_str().unwrap());
}

#[test]
fn back_button_shows_no_private_page_after_a_sign_out() {
    let fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    mirror_to(&fixture, "mirror", NET);
    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror"]);
    browser.open(&server.url);
    sign_in(&mut browser, TOKEN);
    browser.follow(".results a");

    browser.follow(SIGN_OUT);
    browser.go_back();

    assert_eq!(browser.text("h1"), "Sign in");
}

#[test]
fn sign_in_keeps_the_anchor_of_a_link() {
    let mut fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    mirror_module_files(&mut fixture, "mirror", &["1.0.0"], &module_files);
    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror"]);

    browser.open(&format!("{}{MODULE_PAGE}#input_v39", server.url));
    sign_in(&mut browser, "wrong");
    sign_in(&mut browser, TOKEN);

    assert_eq!(browser.text(":target .key"), "v39");
}

#[test]
fn two_servers_on_one_host_have_their_own_sessions() {
    let fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    mirror_to(&fixture, "mirror", NET);
    let other_token = "other-token-0123456789";
    fixture.cx.write("others", other_token);
    let first = MirrorServer::start_with_token(&fixture.cx, &["mirror"]);
    let second = MirrorServer::from_command(fixture.cx.command([
        "serve",
        "mirror",
        "--token-file",
        "others",
    ]));

    for (server, token) in [(&first, TOKEN), (&second, other_token)] {
        browser.open(&server.url);
        sign_in(&mut browser, token);
    }
    browser.open(&first.url);
    browser.follow(SIGN_OUT);

    browser.open(&second.url);
    assert_has(&browser.text(".results"), &["acme/net"], &[]);
}

#[test]
fn search_and_links_lead_to_a_denied_version_and_its_reason() {
    let mut fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    mirror_module_files(&mut fixture, "mirror", &["2.0.0", "3.0.0"], &module_files);
    let release = format!("{HOST}/acme/vpc/aws@2.0.0");
    fixture.cx.write("provender.hcl", format!("deny \"{release}\" {{ reason = \"leaks\" }}"));
    let server = MirrorServer::start(&fixture.cx, "mirror");

    browser.open(&format!("{}?q={release}", server.url));
    assert_eq!(browser.text(".results :is(.badge, .latest)"), "denied\n2.0.0");
    browser.follow(".results a");
    assert_has(&browser.text(".notice"), &["2.0.0 is denied: leaks"], &[]);

    browser.open(&format!("{}{MODULE_PAGE}?version=2.0.0&submodule=modules/karpenter", server.url));
    assert_has(&browser.text(".notice"), &["2.0.0 is denied: leaks"], &[]);
}

#[test]
fn settings_redirect_a_host_whose_only_catalog_is_damaged() {
    let fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    mirror_to(&fixture, "mirror", NET);
    fixture.cx.write(&format!("mirror/catalogs/providers/{NET}.json"), "{");
    let server = MirrorServer::start(&fixture.cx, "mirror");

    browser.open(&format!("{}-/setup?show=files", server.url));

    let expected = [&format!("host \"{HOST}\" {{"), "acme/net` is damaged", "from a backup"];
    assert_has(&browser.text("#files"), &expected, &["did not respond"]);
}

#[test]
fn first_page_lists_a_package_that_nobody_has_missed() {
    let fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    fs::remove_file(fixture.cx.work_dir().join("mirror").join(served_archive_path("1.0.0")))
        .unwrap();
    let server = MirrorServer::start(&fixture.cx, "mirror");
    wait_for_home(&server, &[], &["not yet"]);

    browser.open(&server.url);

    browser.save_screenshot("checked");
    assert_has(&browser.text(".notice"), &["acme/net 1.0.0", "is missing"], &[]);
    assert_has(&browser.text(".checked"), &["Checked for damage", "UTC"], &[]);
}

#[test]
fn session_of_a_token_opens_only_pages() {
    let fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", NET);
    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror"]);
    let form = format!("token={TOKEN}&next=//other.test/");

    assert_eq!(post_token(&server, &form, &["Sec-Fetch-Site: cross-site"]).status(), 403);
    let response = post_token(&server, &form, &[]);
    assert!(response.header("location").unwrap().starts_with(&server.url));
    assert!(!response.head.contains(TOKEN));

    let session = cookie(&response);
    let status =
        |path: &str, cookie: &str| server.send(&format!("GET /{path}"), &[cookie]).status();
    assert_eq!(status("-/setup", &session), 200);
    assert_eq!(status("-/setup", &session.replace("=1", "=2")), 401);
    for path in ["settings/provender.tfrc", &format!("{NET}/versions"), "metrics"] {
        assert_eq!(status(path, &session), 401, "{path}");
    }

    // Git needs this challenge to ask for a password.
    assert_eq!(server.get("").header("www-authenticate"), Some("Basic realm=\"provender\""));
}

#[test]
fn user_of_an_issuer_signs_out() {
    let (fixture, _issuer) = mirror_with_issuer();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    let server = serve_mirror(&fixture, &[]);
    browser.open(&server.url);
    assert_has(&browser.text(".results"), &["acme/net"], &[]);

    browser.follow(SIGN_OUT);

    assert_has(&browser.text("main"), &["You have signed out"], &[]);
    browser.open(&format!("{}nope", server.url));
    assert_has(&browser.text("header"), &["Set up"], &["Sign out"]);

    browser.open(&format!("{}-/login/end", server.url));
    assert_has(&browser.text(".results"), &["acme/net"], &[]);
}

#[test]
fn links_to_other_versions_keep_the_submodule() {
    let (fixture, server) = serve_module(&["1.0.0", "2.0.0", "3.0.0"]);
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    let catalog = fixture.cx.work_dir().join(format!("mirror/catalogs/{}.json", &MODULE_PAGE[2..]));
    let mut document: Value = serde_json::from_slice(&fs::read(&catalog).unwrap()).unwrap();
    let entries = document["entries"].as_array_mut().unwrap();
    for minor in 0..50 {
        let mut older = entries[0].clone();
        older["contents"]["module"]["version"] = format!("0.{minor}.0").into();
        entries.push(older);
    }
    fs::write(catalog, document.to_string()).unwrap();

    browser.open(&format!("{}{MODULE_PAGE}?submodule=modules/karpenter", server.url));
    browser.follow("#list a[href*='version=2.0.0']");
    browser.follow("a[rel=next]");
    assert_has(&browser.text("figure code"), &["vpc/aws//modules/karpenter", "2.0.0"], &[]);

    browser.follow("a[rel=prev]");
    browser.follow("#list a[href*='version=1.0.0']");
    assert_has(&browser.text("main"), &["1.0.0 has no submodule modules/karpenter"], &[]);
    browser.follow("main a");
    assert_has(&browser.text("figure code"), &["1.0.0"], &["karpenter"]);

    browser.open(&format!("{}{MODULE_PAGE}?version=9.0.0", server.url));
    browser.follow("main a");
    assert_eq!(browser.text(".heading .version"), "3.0.0");
}

#[test]
fn damage_needs_attention_until_it_is_repaired() {
    let (fixture, server) = serve_module(&["1.0.0"]);
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));

    let mirror = fixture.cx.work_dir().join("mirror");
    let names = tree::names(&mirror);
    let package =
        names.iter().find(|name| name.contains("terraform-provider-net") && name.contains(".zip"));
    let files = [package.unwrap(), &format!("catalogs/{}.json", &MODULE_PAGE[2..])]
        .map(|name| mirror.join(name));
    let originals = files.each_ref().map(|file| fs::read(file).unwrap());

    fs::remove_file(&files[0]).unwrap();
    fs::write(&files[1], "damaged").unwrap();
    assert_eq!(server.get(&served_archive_path("1.0.0")).status(), 500);

    browser.open(&server.url);
    let expected =
        ["Needs attention", "acme/net 1.0.0", "is missing", "vpc/aws", "read the catalog"];
    assert_has(&browser.text(".notice"), &expected, &[".zip", ".json"]);
    browser.save_screenshot("damage");
    browser.open(&format!("{}{MODULE_PAGE}", server.url));
    assert_eq!(browser.text("h1"), "This page cannot be shown");

    for (file, original) in files.iter().zip(originals) {
        fs::write(file, original).unwrap();
    }
    browser.open(&server.url);
    assert_eq!(browser.text(".notice"), "");

    fs::write(&files[0], "cut").unwrap();
    browser.open(&format!("{}-/providers/{NET}", server.url));
    assert_has(&browser.text(".notice"), &["wrong size"], &[]);
}

#[test]
fn copied_block_omits_the_host_only_if_both_tools_find_the_package() {
    let Fixture { cx, .. } = Fixture::standard();
    let Some(mut browser) = Browser::start(&cx) else { return };
    for (host, versions) in
        [("registry.terraform.io", &["1.0.0", "2.0.0"][..]), ("registry.opentofu.org", &["1.0.0"])]
    {
        write_module(&cx, &format!("{host}/acme/vpc/aws"), versions);
    }
    let release = json!({ "contents": { "provider": { "version": "1.0.0", "packages": {} } } });
    write_catalog(&cx, "providers/registry.terraform.io/acme/net", &[release]);
    let server = MirrorServer::start(&cx, "mirror");

    for (page, source) in [
        ("providers/registry.terraform.io/acme/net", "registry.terraform.io/acme/net"),
        ("modules/registry.terraform.io/acme/vpc/aws", "registry.terraform.io/acme/vpc/aws"),
        ("modules/registry.terraform.io/acme/vpc/aws?version=1.0.0", "acme/vpc/aws"),
    ] {
        browser.open(&format!("{}-/{page}", server.url));
        assert_has(&browser.text("figure code"), &[&format!("= \"{source}\"")], &[]);
    }
}

#[test]
fn generated_readme_and_descriptions_are_readable() {
    let (fixture, server) = serve_module(&["1.0.0"]);
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };

    browser.open(&format!("{}{MODULE_PAGE}", server.url));
    browser.save_screenshot("module");

    assert_has(
        &browser.text(".readme td pre"),
        &["object({\n    name = optional(string)\n"],
        &["Notes"],
    );
    assert!(browser.measure(".readme thead + tbody", "height") < 300.0);
    assert_eq!(browser.evaluate("document.querySelectorAll('.readme #notes, main img').length"), 1);
    assert_eq!(browser.evaluate("document.getElementById('input_zones').tagName"), "LI");

    assert_eq!(browser.text("#input_zones .description :is(code, a)"), "list\nthis");
    assert_eq!(
        browser.text("#input_zones .description"),
        "A list of bucket/*/prefix/* for <account>, see this and [that](javascript:x)\n\n- one"
    );
}

#[test]
fn readme_keeps_a_table_of_html_and_links_to_ids() {
    let (fixture, server) = serve_module(&["1.0.0"]);
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    browser.open(&format!("{}{MODULE_PAGE}", server.url));

    let table = ".readme table:last-of-type";
    assert_eq!(browser.text(&format!("{table} :is(th[colspan='2'], td)")), "Sizes\nsmall\nt3");
    let unsafe_parts =
        "document.querySelectorAll('.readme :is([style], [onclick], form, input, section)')";
    assert_eq!(browser.evaluate(&format!("{unsafe_parts}.length")), 0);

    browser.evaluate("document.querySelector('.readme a[href$=sizes]').click()");
    assert_eq!(browser.evaluate("document.querySelector('.readme :target').id"), "sizes");
    browser.save_screenshot("table");
}

#[test]
fn phone_shows_every_tab_and_keeps_its_place() {
    let (fixture, server) = serve_module(&["2.0.0"]);
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    browser.resize(320, 500);

    browser.open(&format!("{}{MODULE_PAGE}#input_v39", server.url));
    browser.save_screenshot("phone");
    assert_has(&browser.text(".contents a"), &["README", "Submodules", "Versions"], &[]);
    let tabs = "[...document.querySelectorAll('.contents a')]";
    let fits = "tab => tab.getBoundingClientRect().right <= innerWidth";
    assert_eq!(browser.evaluate(&format!("{tabs}.every({fits})")), true);
    assert_eq!(browser.evaluate("document.documentElement.scrollWidth <= innerWidth"), true);

    browser.evaluate("document.querySelector('#input_v39 a').focus()");
    for _ in 0..20 {
        browser.press_shift_tab();
        let (focus, bar) =
            (browser.measure(":focus", "top"), browser.measure(".contents", "bottom"));
        assert!(focus >= bar, "{} is at {focus}, under the bar", browser.text(":focus"));
    }

    browser.open(&server.url);
    browser.follow(".tabs a[href*=module]");
    assert!(browser.measure(".tabs", "bottom") < 500.0);
}

#[test]
fn search_finds_submodules_sources_and_repository_names() {
    let (fixture, server) = serve_module(&["2.0.0"]);
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    let cx = &fixture.cx;
    write_module(cx, "registry.terraform.io/zeta/net-vpc/google", &["1.0.0"]);
    write_module(cx, "registry.terraform.io/zeta/example/any", &["1.0.0"]);
    let source = "github.com/acme/dns";
    let commit = "1".repeat(40);
    let refs = json!({ "refs/tags/v1.2.0": commit, "refs/tags/v2.0.0": commit });
    let repository = json!({ "source": source, "refs": refs, "bundles": [] });
    let id = format!("git/{}", archive_digest(source.as_bytes()));
    write_catalog(cx, &id, &[json!({ "contents": { "repository": repository } })]);

    let pasted = format!("source = \"{HOST}/acme/vpc/aws//modules/karpenter\"");
    for (query, expected) in [
        ("karpenter", "acme/vpc/aws\nmodules/karpenter"),
        (&pasted, "acme/vpc/aws\nmodules/karpenter"),
        ("tfr:///acme/vpc/aws?version=2.0.0", "acme/vpc/aws"),
        ("registry.opentofu.org/zeta/example/any", "zeta/example/any"),
        ("git::https://github.com/acme/dns.git//zones?ref=v1", "acme/dns"),
        ("git@github.com:acme/dns.git", "acme/dns"),
        ("terraform-aws-vpc", "acme/vpc/aws"),
        ("net_vpc", "zeta/net-vpc/google"),
        ("vpc", "acme/vpc/aws\nzeta/net-vpc/google"),
        ("exam", "zeta/example/any\nacme/vpc/aws"),
        ("modules", ""),
        ("vpc dns", ""),
    ] {
        search(&mut browser, &server, query);
        assert_eq!(browser.text(".results a"), expected, "{query}");
    }

    search(&mut browser, &server, "github.com/acme/dns//zones");
    assert_has(&browser.text(".results"), &["not searched for zones"], &[]);

    for (query, expected) in [
        ("acme/vpc/aws@9.0.0", "no version 9.0.0"),
        ("zeta/example/any@v1.0.0", "1.0.0"),
        ("github.com/acme/dns@~> 1.0", "v1.2.0"),
        ("github.com/acme/dns?ref=v1.2.0", "v1.2.0"),
        ("github.com/acme/dns?ref=v2", "no tag v2"),
    ] {
        search(&mut browser, &server, query);
        assert_eq!(browser.text(".results .latest"), expected, "{query}");
    }

    browser.open(&format!("{}?q=karpenter", server.url));
    browser.save_screenshot("submodules");
    browser.follow(".submodules a");
    assert_has(&browser.text("figure code"), &["//modules/karpenter"], &[]);
}

pub(super) fn search(browser: &mut Browser, server: &MirrorServer, query: &str) {
    let encoded: String = byte_serialize(query.as_bytes()).collect();
    browser.open(&format!("{}?q={encoded}", server.url));
}

#[test]
fn search_leads_to_the_submodule_and_the_version_that_it_names() {
    let mut fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    mirror_module_files(&mut fixture, "mirror", &["1.0.0", "2.0.0"], &|version| {
        let mut names: Vec<_> = (0..58).map(|index| format!("net-{index}")).collect();
        names.extend(["net-vpc".to_owned(), format!("only_in_{}", &version[..1])]);

        let file = |name| archive_file(&format!("sub/modules/{name}/main.tf"), "");
        names.into_iter().map(file).chain([archive_file("sub/main.tf", "")]).collect()
    });
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    let server = MirrorServer::start(&fixture.cx, "mirror");

    for (query, submodule, version) in [
        ("acme/vpc/aws//modules/net-vpc@1.0.0", "net-vpc", "1.0.0"),
        ("acme/vpc/aws//modules/only_in_1@v1.0.0", "only_in_1", "1.0.0"),
        ("acme/vpc/aws//modules/Only-In-1@1.0.0", "only_in_1", "1.0.0"),
        ("acme/vpc/aws//modules/NET_VPC@2.0.0", "net-vpc", "2.0.0"),
        ("acme/vpc/aws//modules/net-vpc", "net-vpc", "2.0.0"),
        ("net vpc", "net-vpc", "2.0.0"),
        ("vpc net 1.0.0", "net-vpc", "1.0.0"),
    ] {
        search(&mut browser, &server, query);
        browser.follow(".submodules a");
        let expected = format!("//modules/{submodule}\"\n  version = \"{version}\"");
        assert_has(&browser.text("figure code"), &[&expected], &[]);
    }

    for query in [format!("`{HOST}/acme/vpc/aws` 1.0.0"), format!("{NET} 1.0.0")] {
        search(&mut browser, &server, &query);
        browser.follow(".results a");
        assert_eq!(browser.text(".heading .version"), "1.0.0", "{query}");
    }

    search(&mut browser, &server, "acme/vpc/aws//modules/net-vpc 9.0.0");
    assert_eq!(browser.text(".results :is(.submodules, .latest)"), "no version 9.0.0");

    // No link leads to a submodule that the version lacks.
    for query in [
        "acme/vpc/aws//modules/net-vp@1.0.0",
        "acme/vpc/aws//modules/only_in_2@1.0.0",
        "acme/vpc/aws//modules/<b>&version=2.0.0@1.0.0",
        "only_in_2 1.0.0",
    ] {
        search(&mut browser, &server, query);
        assert_eq!(browser.text(".results .submodules"), "", "{query}");
        assert_has(&browser.text(".results .latest"), &["1.0.0 has no submodule"], &[]);
    }
}

#[test]
fn list_marks_a_deprecated_module_and_a_provider_names_its_signer() {
    let fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    mirror_to(&fixture, "mirror", NET);
    write_module(&fixture.cx, &format!("{HOST}/acme/old/any"), &["1.0.0"]);
    fixture.cx.write(
        "provender.hcl",
        format!("deprecate \"{HOST}/acme/old/any\" {{ reason = \"use vpc\" }}"),
    );
    let server = MirrorServer::start(&fixture.cx, "mirror");

    browser.open(&server.url);
    // The module has no index files, which the server may have noticed by now.
    let badges = browser.text(".results .badge").replace("needs attention\n", "");
    assert_eq!(badges, "signed\ndeprecated");
    browser.follow(".results a");
    assert_has(&browser.text("aside"), &["@example.test>"], &[]);

    assert_eq!(get_html(&server, "nope").status(), 404);
    assert_eq!(server.get("nope").text(), "not in this mirror\n");
}

#[test]
fn block_for_git_can_run_twice_and_keeps_other_includes() {
    let Fixture { mut cx, .. } = Fixture::standard();
    if programs::find("curl").is_none() {
        return;
    }
    write_module(&cx, &format!("{HOST}/acme/vpc/aws"), &["1.0.0"]);
    let server = MirrorServer::start(&cx, "mirror");
    let settings = cx.home().join(".gitconfig");
    cx.env("GIT_CONFIG_GLOBAL", &settings);
    fs::write(&settings, "[includeIf \"gitdir:**/.terraform/modules/\"]\n\tpath = own.gitconfig\n")
        .unwrap();

    server.run_setup(&mut cx);
    server.run_setup(&mut cx);

    let settings = fs::read_to_string(settings).unwrap();
    assert_eq!(settings.matches("provender.gitconfig").count(), 4, "{settings}");
    assert!(settings.contains("own.gitconfig"), "{settings}");
}
