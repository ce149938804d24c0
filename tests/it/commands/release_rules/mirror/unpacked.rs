//! Denials of unpacked providers in a transfer.

use provender_test_support::fixtures::basic::{CONFIG, Fixture};
use provender_test_support::fixtures::names::NET;
use provender_test_support::fixtures::publish::run_words;

use crate::commands::mirror::unindexed::{EXPORT, OWN, add_unpacked, import};

#[test]
fn denied_unpacked_provider_is_not_exported() {
    let fixture = Fixture::standard();
    add_unpacked(&fixture, OWN, "1.0.0", 7);
    fixture.cx.write("provender.hcl", format!("deny \"{OWN}@1.0.0\" {{}}\n"));

    let export = run_words(&fixture.cx, &format!("{EXPORT} --json")).expect_code(0).result();

    assert_eq!(export["packages"], 0);
    assert_eq!(export["omitted"][0]["reason"], "denied");
}

#[test]
fn denial_of_an_unpacked_provider_is_transferred_and_not_lifted() {
    let fixture = Fixture::standard();
    let succeed = |line: &str| run_words(&fixture.cx, line).expect_code(0);
    add_unpacked(&fixture, OWN, "1.0.0", 7);
    import(&fixture, &succeed(EXPORT));

    for block in ["deny", "allow"] {
        succeed("mirror receipt receipt.json --mirror inside");
        fixture.cx.write("provender.hcl", format!("{block} \"{OWN}@1.0.0\" {{}}\n"));
        fixture.mirror([NET, CONFIG]).expect_code(0);
        fixture.cx.write("provender.hcl", "");

        import(&fixture, &succeed(&format!("{EXPORT} --since receipt.json")));
        let index = fixture.cx.work_dir().join(format!("inside/{OWN}/1.0.0.json"));
        assert!(!index.exists(), "{block}");
    }
}
