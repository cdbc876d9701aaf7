# Stands in for the images of etcd and HAProxy, and for an application with ordinary clients of PostgreSQL and Redis.
ARG BASE
FROM ${BASE}
RUN apt-get update \
 && apt-get install --yes --no-install-recommends etcd-client etcd-server haproxy python3 python3-psycopg python3-redis \
 && ln -s /usr/bin/etcd /usr/bin/etcdctl /usr/local/bin/
USER 1000:1000
CMD ["python3", "-m", "http.server", "8080", "--directory", "/srv"]
STOPSIGNAL SIGINT
