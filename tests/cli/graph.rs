//! `hagen graph`.

use crate::support::Shell;

fn with_shop() -> Shell {
    Shell::with_blueprint(include_str!("../../examples/shop/blueprint.yaml"))
}

#[test]
fn every_format_has_every_item_and_every_need() {
    let shell = with_shop();
    for (file, arrow) in [("g.svg", "marker-end"), ("g.dot", " -> "), ("g.md", "-> n")] {
        shell.run(&format!("graph b.yaml -o {file}")).exits(0);
        let text = shell.read(file);
        for item in [
            "eu-central-1",
            "shop.example.com",
            "storefront",
            "nightly",
            "postgres.main",
            "storage.images",
            "external.mail",
            "backups by",
        ] {
            assert!(text.contains(item), "{item} in {text}");
        }
        assert_eq!(text.matches(arrow).count(), 11, "{text}");
    }
    assert!(shell.read("g.md").starts_with("```mermaid\nflowchart LR"));
}

#[test]
fn the_picture_in_the_docs_is_current() {
    let shell = with_shop();
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/images/shop.svg");
    shell.run("graph b.yaml -o g.svg").exits(0);
    if crate::support::is_blessing() {
        std::fs::write(path, shell.read("g.svg")).unwrap();
    }
    assert_eq!(
        std::fs::read_to_string(path).unwrap(),
        shell.read("g.svg"),
        "HAGEN_BLESS=1 cargo test writes it anew"
    );
}

#[test]
fn services_that_call_each_other_are_drawn() {
    let shell = with_shop();
    shell.edit(
        "b.yaml",
        "      storage.images: {timeout: 5s}\n",
        "      services.storefront: {timeout: 5s}\n",
    );
    shell.run("graph b.yaml --format svg").exits(0).prints("marker-start");
}
