//! systemd units: sections and directives that exist; systemd itself only warns about others and goes on.

use super::known::{self, SYSTEMD_INSTALL, SYSTEMD_SERVICE, SYSTEMD_SLICE, SYSTEMD_TIMER, SYSTEMD_UNIT};
use super::{Fault, ini};
use crate::blueprint::credential::is_credential_name;

/// Checks a unit.
pub(crate) fn verify_unit(text: &str) -> Vec<Fault> {
    let mut faults: Vec<Fault> = Vec::new();
    let mut section = "";
    let mut found: Vec<(&str, &str)> = Vec::new();
    let mut continued = false;
    for (number, line) in text.lines().enumerate() {
        let number = number as u32 + 1;
        let content = line.trim();
        let comment = content.starts_with(['#', ';']);
        let inside = continued;
        continued = (inside && comment) || (!comment && content.ends_with('\\'));
        if content.is_empty() || comment || inside {
            continue;
        }
        if let Some(name) = content.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            section = name;
            if known_directives(section).is_empty() {
                faults.push(Fault::at(number, format!("systemd has no section [{section}]")));
            }
            continue;
        }
        let Some((key, value)) = content.split_once('=') else {
            faults.push(Fault::at(number, format!("this line is not a directive: {content}")));
            continue;
        };
        let key = key.trim();
        if !known_directives(section)
            .iter()
            .any(|list| known::contains_word(list, key))
            && !known_directives(section).is_empty()
        {
            let hint = known::spelling_hint(known_directives(section), key);
            faults.push(Fault::at(
                number,
                format!("[{section}] has no directive `{key}`, so systemd would ignore it{hint}"),
            ));
        }
        if section == "Environment" || (key == "Environment" && contains_secret(value)) {
            faults.push(Fault::at(
                number,
                "Environment contains a secret; move it to an EnvironmentFile",
            ));
        }
        found.push((section, key));
    }
    let has = |section: &str, key: &str| found.contains(&(section, key));
    let service = found.iter().any(|(section, _)| *section == "Service");
    if service && !has("Service", "ExecStart") {
        faults.push(Fault::at(1, "a service without ExecStart starts nothing"));
    }
    let timer = found.iter().any(|(section, _)| *section == "Timer");
    if timer
        && !found
            .iter()
            .any(|(section, key)| *section == "Timer" && key.starts_with("On"))
    {
        faults.push(Fault::at(1, "a timer without a time never fires"));
    }
    if found.is_empty() {
        faults.push(Fault::at(1, "the unit is empty"));
    }
    // Of the INI checks, only duplicate sections apply: directives may repeat.
    faults.extend(ini::duplicate_sections(text));
    faults
}

fn known_directives(section: &str) -> &'static [&'static str] {
    match section {
        "Unit" => &[SYSTEMD_UNIT],
        "Service" => &[SYSTEMD_SERVICE, SYSTEMD_SLICE],
        "Timer" => &[SYSTEMD_TIMER],
        "Slice" => &[SYSTEMD_SLICE],
        "Install" => &[SYSTEMD_INSTALL],
        _ => &[],
    }
}

fn contains_secret(value: &str) -> bool {
    value
        .split_whitespace()
        .filter_map(|word| word.split_once('='))
        .any(|(name, _)| is_credential_name(name))
}

#[cfg(test)]
mod tests {
    use super::verify_unit;

    #[test]
    fn unknown_directives_are_rejected() {
        let good = "[Unit]\nDescription=x\n[Service]\nExecStart=/bin/a \\\n  --option=1\nRestart=always\n";
        assert_eq!(verify_unit(good), []);
        assert!(
            verify_unit(&good.replace("Restart=", "Restrat="))[0]
                .message
                .contains("did you mean `Restart`?")
        );
        assert!(
            verify_unit(&good.replace("[Service]", "[Servcie]"))[0]
                .message
                .contains("no section")
        );
        assert!(
            verify_unit("[Timer]\nPersistent=true\n")[0]
                .message
                .contains("never fires")
        );
    }
}
