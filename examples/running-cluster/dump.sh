#!/bin/sh
# Prints every object that `hagen assess --from` reads, and no Secret. Options such as --context go to kubectl.
set -eu
namespace=${1:?usage: dump.sh NAMESPACE [OPTION...] > cluster.json}
shift
# hagen refuses a dump with this line, so an interrupted one cannot pass for a whole one.
trap '[ $? = 0 ] || echo "error: this dump is incomplete"' EXIT
trap 'exit 1' HUP INT TERM

kinds='
    configmaps namespaces nodes persistentvolumeclaims persistentvolumes pods replicationcontrollers services
    daemonsets.apps deployments.apps replicasets.apps statefulsets.apps horizontalpodautoscalers.autoscaling
    cronjobs.batch jobs.batch endpointslices.discovery.k8s.io ingresses.networking.k8s.io
    networkpolicies.networking.k8s.io poddisruptionbudgets.policy storageclasses.storage.k8s.io
    operatorconfigurations.acid.zalan.do postgresqls.acid.zalan.do deploymentconfigs.apps.openshift.io
    rollouts.argoproj.io objectstores.barmancloud.cnpg.io redisfailovers.databases.spotahome.com
    httproutes.gateway.networking.k8s.io scaledobjects.keda.sh perconapgclusters.pgv2.percona.com
    postgresclusters.postgres-operator.crunchydata.com backups.postgresql.cnpg.io clusters.postgresql.cnpg.io
    poolers.postgresql.cnpg.io scheduledbackups.postgresql.cnpg.io redis.redis.redis.opstreelabs.in
    redisclusters.redis.redis.opstreelabs.in redisreplications.redis.redis.opstreelabs.in
    redissentinels.redis.redis.opstreelabs.in backups.velero.io backupstoragelocations.velero.io schedules.velero.io
    cephblockpools.ceph.rook.io cephfilesystems.ceph.rook.io elasticsearches.elasticsearch.k8s.elastic.co
    backups.k8s.mariadb.com mariadbs.k8s.mariadb.com physicalbackups.k8s.mariadb.com backups.k8up.io
    schedules.k8up.io kafkanodepools.kafka.strimzi.io kafkas.kafka.strimzi.io kafkatopics.kafka.strimzi.io
    replicas.longhorn.io volumes.longhorn.io mongodbcommunity.mongodbcommunity.mongodb.com
    perconaservermongodbs.psmdb.percona.com perconaxtradbclusters.pxc.percona.com rabbitmqclusters.rabbitmq.com
    snapshotschedules.snapscheduler.backube volumesnapshots.snapshot.storage.k8s.io
    replicationsources.volsync.backube dragonflies.dragonflydb.io innodbclusters.mysql.oracle.com
    mysqlbackups.mysql.oracle.com perconaservermongodbbackups.psmdb.percona.com
    perconaxtradbclusterbackups.pxc.percona.com
'
# kubectl also fails if only an API such as that of metrics is down.
served=$(kubectl "$@" api-resources --verbs=list -o name) || [ -n "$served" ]
for kind in $kinds; do
    echo "$served" | grep -Fxq "$kind" || continue
    case $kind in
        *.velero.io | *.longhorn.io | *.rook.io | operatorconfigurations.*) kubectl "$@" get "$kind" --all-namespaces -o json ;;
        *) kubectl "$@" get "$kind" --namespace "$namespace" -o json ;;
    esac
done
# A failover of CloudNativePG needs its operator and its backup plugin.
for selector in 'app.kubernetes.io/name in (cloudnative-pg,plugin-barman-cloud)' app=barman-cloud; do
    kubectl "$@" get pods --all-namespaces --selector "$selector" -o json
done
