//! An object on its way through the Kustomizations that include it.

use std::sync::Arc;

use crate::document::Node;
use crate::kubernetes::id::ObjectId;

pub(super) struct IncludedObject {
    /// It is shared with its file until something changes it.
    pub node: Arc<Node>,
    /// Its earlier names and namespaces, by which a patch may still select it.
    pub former_ids: Vec<ObjectId>,
}

impl IncludedObject {
    pub(super) fn new(node: &Arc<Node>) -> Self {
        Self {
            node: Arc::clone(node),
            former_ids: Vec::new(),
        }
    }

    pub(super) fn edit(&mut self) -> &mut Node {
        Arc::make_mut(&mut self.node)
    }

    /// Must precede each change that may rename the object or move it to another namespace.
    pub(super) fn remember_id(&mut self) {
        let id = ObjectId::in_cluster(&*self.node);
        if !self.former_ids.contains(&id) {
            self.former_ids.push(id);
        }
    }
}
