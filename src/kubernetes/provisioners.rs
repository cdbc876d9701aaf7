//! The StorageClasses whose volumes are known to exist in one zone.

use super::tree::ObjectTree;

const ZONAL_PROVISIONERS: [&str; 8] = [
    "cinder.csi.openstack.org",
    "disk.csi.azure.com",
    "ebs.csi.aws.com",
    "kubernetes.io/aws-ebs",
    "kubernetes.io/azure-disk",
    "kubernetes.io/cinder",
    "kubernetes.io/gce-pd",
    "pd.csi.storage.gke.io",
];

pub(crate) fn is_zonal_class(class: &impl ObjectTree) -> bool {
    // Zone-redundant disks have a `_ZRS` SKU.
    let is_redundant = ["parameters.skuName", "parameters.skuname"]
        .iter()
        .any(|path| class.text(path).ends_with("_ZRS"));
    ZONAL_PROVISIONERS.contains(&class.text("provisioner")) && !is_redundant
}
