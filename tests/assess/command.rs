//! What the command prints.

use super::*;

#[test]
fn the_large_blueprint_meets_its_targets() {
    let shell = shell(LARGE, "");
    shell.run("assess b.yaml").ends(0).says("17 s … 55 s").lacks("FAILS").lacks("UNKNOWN");
    assert_eq!(row(&assessed(&shell, ""), "zone-loss", "rows", "postgres.main")["loss"]["worst"], 0);
}
