# Builds the images with Docker. "npm run build" builds the same images without Docker.
#
#   docker build -f deploy/Dockerfile --target runtime  -t ghcr.io/etcd-operator/etcd-operator-runtime:v1.0.0-rc.3 .
#   docker build -f deploy/Dockerfile --target function -t function-etcd-image:v1.0.0-rc.3 .
#   crossplane xpkg build --package-root functions/package --embed-runtime-image function-etcd-image:v1.0.0-rc.3 \
#     --package-file function-etcd.xpkg
FROM node:24-bookworm-slim AS build
WORKDIR /source
COPY package.json package-lock.json .npmrc ./
RUN npm ci
COPY . .
RUN node scripts/release/bundle-all.ts

FROM gcr.io/distroless/nodejs24-debian12:nonroot AS base
ENV NODE_ENV=production
WORKDIR /opt/etcd-operator
USER 65532:65532
# Sizes the heap from the container's memory limit, as in scripts/release/bundle.ts.
ENTRYPOINT ["/nodejs/bin/node", "--max-old-space-size-percentage=65", "/opt/etcd-operator/lib/main.mjs"]

FROM base AS runtime
COPY --from=build /source/build/runtime/ ./

FROM base AS function
COPY --from=build /source/build/function/ ./
