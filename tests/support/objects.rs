//! The Kubernetes objects of a rendered tree.

use serde::Deserialize;
use serde_json::Value;

use super::Shell;

impl Shell {
    /// The objects of one kind in the directory of a region, such as `out/home`.
    pub fn objects(&self, region: &str, kind: &str) -> Vec<Value> {
        let mut all = Vec::new();
        for file in self.files(&format!("{region}/kubernetes")) {
            let text = self.read(&file);
            all.extend(serde_yaml::Deserializer::from_str(&text).map(|it| Value::deserialize(it).unwrap()));
        }
        all.retain(|object| object["kind"] == kind);
        all
    }

    #[track_caller]
    pub fn object(&self, region: &str, kind: &str, name: &str) -> Value {
        self.objects(region, kind)
            .into_iter()
            .find(|object| object["metadata"]["name"] == name)
            .expect(name)
    }

    /// The `spec` of a Deployment's pods.
    #[track_caller]
    pub fn pod(&self, region: &str, name: &str) -> Value {
        self.object(region, "Deployment", name)["spec"]["template"]["spec"].take()
    }
}
