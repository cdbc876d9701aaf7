# The CloudNativePG operator. It copies its program into every pod of a Cluster, and finds that program by the architecture.
ARG BASE
FROM ${BASE}
COPY operator /manager
RUN mkdir /operator && ln -s /manager "/operator/manager_$(dpkg --print-architecture)"
WORKDIR /
