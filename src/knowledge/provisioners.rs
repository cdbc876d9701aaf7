//! Recognises the provisioners that keep a volume on the disk of one node.

/// OpenEBS also has a replicated engine, but its chart installs the local ones by default.
const LOCAL_PROVISIONERS: [&str; 6] = [
    "hostpath-provisioner",
    "local-path",
    "local-static-provisioner",
    "localpv",
    "openebs",
    "topolvm",
];

/// Takes the name of a chart or a StorageClass, a path or a URL.
pub(crate) fn names_local_provisioner(name: &str) -> bool {
    LOCAL_PROVISIONERS.iter().any(|provisioner| name.contains(provisioner))
}
