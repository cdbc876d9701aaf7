//! The programs that keep data, and the marks by which their containers are recognised.

use crate::knowledge::image::image_program;

/// The engines of one family share their clients and their settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum EngineFamily {
    Postgres,
    Redis,
    Mysql,
    Mongo,
    Other,
}

/// A database, broker, index or object store. Spaces separate the words of each list.
#[derive(Debug)]
pub(crate) struct KnownEngine {
    /// The value of `stores.*.engine`.
    pub name: &'static str,
    pub family: EngineFamily,
    pub port: u16,
    /// The images that run the plain server.
    images: &'static str,
    /// The images that bring their own configuration.
    variants: &'static str,
    /// The programs that start the server.
    programs: &'static str,
    /// The data directories of its images, or their parents.
    directories: &'static str,
    /// Whether it keeps data even without a volume. Other engines also run as caches or routers.
    pub is_database: bool,
}

const fn other(name: &'static str, port: u16, variants: &'static str) -> KnownEngine {
    let family = EngineFamily::Other;
    KnownEngine { name, family, port, images: name, variants, programs: name, directories: "", is_database: false }
}

pub(crate) static ENGINES: [KnownEngine; 27] = [
    KnownEngine {
        family: EngineFamily::Postgres,
        images: "postgres postgresql pgvector postgis timescaledb",
        programs: "postgres postmaster pg_ctl patroni run-postgresql",
        directories: "/var/lib/postgresql /bitnami/postgresql",
        is_database: true,
        ..other("postgres", 5432, "postgresql-repmgr spilo patroni timescaledb-ha harbor-db pgvecto-rs pgautoupgrade")
    },
    KnownEngine {
        family: EngineFamily::Redis,
        programs: "redis-server redis-sentinel",
        directories: "/data /bitnami/redis /var/lib/redis",
        ..other("redis", 6379, "redis-cluster redis-sentinel redis-photon redis-stack redis-stack-server")
    },
    KnownEngine {
        family: EngineFamily::Redis,
        programs: "valkey-server valkey-sentinel redis-server redis-sentinel",
        directories: "/data /bitnami/valkey /var/lib/valkey /var/lib/redis",
        ..other("valkey", 6379, "valkey-cluster valkey-sentinel valkey-photon valkey-bundle")
    },
    KnownEngine {
        family: EngineFamily::Mysql,
        images: "mysql mysql-server percona",
        programs: "mysqld mysqld_safe",
        directories: "/var/lib/mysql /bitnami/mysql",
        is_database: true,
        ..other("mysql", 3306, "percona-server percona-xtradb-cluster")
    },
    KnownEngine {
        family: EngineFamily::Mysql,
        programs: "mariadbd mysqld mysqld_safe",
        directories: "/var/lib/mysql /bitnami/mariadb",
        is_database: true,
        ..other("mariadb", 3306, "mariadb-galera")
    },
    KnownEngine {
        family: EngineFamily::Mongo,
        images: "mongo mongodb",
        programs: "mongod",
        directories: "/data/db /bitnami/mongodb",
        is_database: true,
        ..other("mongodb", 27017, "mongodb-sharded mongodb-community-server percona-server-mongodb")
    },
    KnownEngine { programs: "rabbitmq-server", is_database: true, ..other("rabbitmq", 5672, "") },
    other("cassandra", 9042, ""),
    other("clickhouse", 8123, "clickhouse-server"),
    other("cockroachdb", 26257, "cockroach"),
    other("couchdb", 5984, ""),
    other("dragonfly", 6379, ""),
    other("elasticsearch", 9200, "elasticsearch-oss"),
    other("etcd", 2379, ""),
    other("influxdb", 8086, ""),
    other("kafka", 9092, "cp-kafka"),
    other("keydb", 6379, ""),
    other("meilisearch", 7700, ""),
    other("minio", 9000, ""),
    other("nats", 4222, ""),
    other("neo4j", 7687, ""),
    other("opensearch", 9200, ""),
    other("qdrant", 6333, ""),
    other("redpanda", 9092, ""),
    other("scylladb", 9042, "scylla"),
    other("solr", 8983, ""),
    other("zookeeper", 2181, "cp-zookeeper"),
];

/// The engines whose own failover needs the votes of more than half of the members. Kafka is not one of them, because
/// its voters may run apart from its brokers.
const MAJORITY_ENGINES: &str = "cockroachdb elasticsearch etcd mongodb neo4j opensearch redpanda zookeeper";

/// The variables that give a member its role, without the prefix of the image.
pub(crate) const ROLE_VARIABLES: [&str; 3] = ["NODE_TYPE", "SHARDING_MODE", "REPLICA_SET_MODE"];

/// Whether a member in this role only votes or routes.
pub(crate) fn is_dataless_role(role: &str) -> bool {
    matches!(role, "witness" | "arbiter" | "mongos")
}

pub(crate) fn lists_word(list: &str, word: &str) -> bool {
    list.split_ascii_whitespace().any(|listed| listed == word)
}

impl KnownEngine {
    /// Takes the name of an engine or of one of its plain images.
    pub(crate) fn from_name(name: &str) -> Option<&'static Self> {
        ENGINES.iter().find(|engine| engine.is_plain_image(name))
    }

    /// The name may end with a version, as `spilo-17` does.
    pub(crate) fn from_image(image: &str) -> Option<&'static Self> {
        let name = image_program(image).trim_end_matches(|c: char| c.is_ascii_digit() || c == '-' || c == '.');
        ENGINES.iter().find(|engine| lists_word(engine.images, name) || lists_word(engine.variants, name))
    }

    pub(crate) fn is_plain_image(&self, image: &str) -> bool {
        lists_word(self.images, image_program(image))
    }

    pub(crate) fn elects_by_majority(&self) -> bool {
        lists_word(MAJORITY_ENGINES, self.name)
    }

    pub(crate) fn is_started_by(&self, program: &str) -> bool {
        lists_word(self.programs, program)
    }

    pub(crate) fn data_directories(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.directories.split_ascii_whitespace()
    }
}
