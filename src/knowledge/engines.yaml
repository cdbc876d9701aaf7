# The programs that keep data. `engines.rs` explains the fields.
# The layouts follow each image's Dockerfile. The first one that fits counts.
- name: postgres
  title: PostgreSQL
  family: postgres
  port: 5432
  images: [postgresql, pgvector, postgis, timescaledb]
  variants: [postgresql-repmgr, spilo, patroni, timescaledb-ha, harbor-db, pgvecto-rs, pgautoupgrade]
  programs: [postgres, postmaster, pg_ctl, patroni, run-postgresql]
  directories: [/var/lib/postgresql, /bitnami/postgresql, /home/postgres/pgdata, /var/lib/pgsql/data]
  movedBy: [data_directory, PGDATA, -D, DATA_DIR, VOLUME_DIR]
  layouts:
    - images: &postgres [postgres, pgvector/pgvector, postgis/postgis, timescale/timescaledb]
      since: 18
      mountPath: /var/lib/postgresql
      subdirectory: MAJOR/docker
      isVolume: true
    - {images: *postgres, since: 9, mountPath: /var/lib/postgresql/data, isVolume: true}
    - {images: [bitnami/postgresql, bitnami/postgresql-repmgr], mountPath: /bitnami/postgresql, subdirectory: data}
  isDatabase: true
  locksData: true
- name: redis
  title: Redis
  family: redis
  port: 6379
  variants: [redis-cluster, redis-sentinel, redis-photon, redis-stack, redis-stack-server]
  programs: [redis-server, redis-sentinel]
  directories: [/data, /bitnami/redis, /var/lib/redis]
  movedBy: [dir, DATA_DIR]
  layouts:
    - {images: [redis], mountPath: /data, isVolume: true}
    - {images: [bitnami/redis], mountPath: /bitnami/redis/data}
  locksData: true
- name: valkey
  title: Valkey
  family: redis
  port: 6379
  variants: [valkey-cluster, valkey-sentinel, valkey-photon, valkey-bundle]
  programs: [valkey-server, valkey-sentinel, redis-server, redis-sentinel]
  directories: [/data, /bitnami/valkey, /var/lib/valkey, /var/lib/redis]
  movedBy: [dir, DATA_DIR]
  layouts:
    - {images: [valkey/valkey], mountPath: /data}
    - {images: [bitnami/valkey], mountPath: /bitnami/valkey/data}
  locksData: true
- name: mysql
  title: MySQL
  family: mysql
  port: 3306
  images: [mysql-server, percona]
  variants: [percona-server, percona-xtradb-cluster]
  programs: [mysqld, mysqld_safe]
  directories: [/var/lib/mysql, /bitnami/mysql]
  movedBy: [datadir, DATADIR, DATA_DIR]
  layouts:
    - {images: [mysql], mountPath: /var/lib/mysql, isVolume: true}
    - {images: [bitnami/mysql], mountPath: /bitnami/mysql, subdirectory: data}
  isDatabase: true
  locksData: true
- name: mariadb
  title: MariaDB
  family: mysql
  port: 3306
  variants: [mariadb-galera]
  programs: [mariadbd, mysqld, mysqld_safe]
  directories: [/var/lib/mysql, /bitnami/mariadb]
  movedBy: [datadir, DATADIR, DATA_DIR]
  layouts:
    - {images: [mariadb], mountPath: /var/lib/mysql, isVolume: true}
    - {images: [bitnami/mariadb], mountPath: /bitnami/mariadb, subdirectory: data}
    - {images: [linuxserver/mariadb], mountPath: /config, subdirectory: databases}
  isDatabase: true
  locksData: true
- name: mongodb
  title: MongoDB
  family: mongo
  port: 27017
  images: [mongo]
  variants: [mongodb-sharded, mongodb-community-server, percona-server-mongodb]
  programs: [mongod]
  directories: [/data/db, /bitnami/mongodb]
  movedBy: [dbpath, dbPath, configsvr, DATA_DIR]
  layouts:
    - {images: [mongo], mountPath: /data/db, isVolume: true}
    - {images: [bitnami/mongodb], mountPath: /bitnami/mongodb, subdirectory: data/db}
  isDatabase: true
  locksData: true
  electsByMajority: true
- name: elasticsearch
  title: Elasticsearch
  port: 9200
  variants: [elasticsearch-oss]
  directories: [/usr/share/elasticsearch/data, /bitnami/elasticsearch/data]
  movedBy: [path]
  layouts: [{images: [elasticsearch, elasticsearch/elasticsearch], mountPath: /usr/share/elasticsearch/data}]
  locksData: true
  electsByMajority: true
- name: opensearch
  title: OpenSearch
  port: 9200
  directories: [/usr/share/opensearch/data, /bitnami/opensearch/data]
  movedBy: [path]
  layouts: [{images: [opensearchproject/opensearch], mountPath: /usr/share/opensearch/data}]
  locksData: true
  electsByMajority: true
- name: rabbitmq
  title: RabbitMQ
  port: 5672
  programs: [rabbitmq-server]
  directories: [/var/lib/rabbitmq]
  isDatabase: true
- {name: cassandra, title: Cassandra, port: 9042, directories: [/var/lib/cassandra]}
- {name: clickhouse, title: ClickHouse, port: 8123, variants: [clickhouse-server], directories: [/var/lib/clickhouse]}
- {name: cockroachdb, title: CockroachDB, port: 26257, variants: [cockroach], electsByMajority: true}
- {name: couchdb, title: CouchDB, port: 5984, directories: [/opt/couchdb/data], locksData: true}
- {name: dragonfly, title: Dragonfly, port: 6379, runsInMemory: true}
- {name: etcd, title: etcd, port: 2379, directories: [/var/lib/etcd], locksData: true, electsByMajority: true}
- {name: influxdb, title: InfluxDB, port: 8086, locksData: true}
# Kafka's voters may run apart from its brokers.
- {name: kafka, title: Kafka, port: 9092, variants: [cp-kafka]}
- {name: keydb, title: KeyDB, port: 6379, runsInMemory: true}
- {name: meilisearch, title: Meilisearch, port: 7700}
- {name: minio, title: MinIO, port: 9000}
- {name: nats, title: NATS, port: 4222, runsInMemory: true}
- {name: neo4j, title: Neo4j, port: 7687, locksData: true, electsByMajority: true}
- {name: qdrant, title: Qdrant, port: 6333}
- {name: redpanda, title: Redpanda, port: 9092, electsByMajority: true}
- {name: scylladb, title: ScyllaDB, port: 9042, variants: [scylla]}
- {name: solr, title: Solr, port: 8983}
- {name: zookeeper, title: ZooKeeper, port: 2181, variants: [cp-zookeeper], locksData: true, electsByMajority: true}
