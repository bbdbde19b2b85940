# The image contains the npm package of this checkout. docs/guides/install.md explains how to use it.
ARG NODE_IMAGE=node:26-trixie-slim

FROM ${NODE_IMAGE} AS build
WORKDIR /source
COPY package.json package-lock.json .npmrc ./
COPY clients/typescript/package.json clients/typescript/
RUN npm ci --ignore-scripts
COPY . .
RUN npm run package && tar -xzf dist/packages/synod-*.tgz

FROM ${NODE_IMAGE}
LABEL org.opencontainers.image.title="Synod" \
      org.opencontainers.image.description="A replicated, durable message log" \
      org.opencontainers.image.licenses="Apache-2.0"
COPY --from=build /source/package /usr/lib/synod
# A new volume takes its owner from the folder that it is mounted on.
RUN ln -s /usr/lib/synod/dist/synod/main.js /usr/local/bin/synod \
 && useradd --uid 10001 --user-group --no-create-home --home-dir /data --shell /usr/sbin/nologin synod \
 && install -d -o synod -g synod -m 700 /data /etc/synod /archive
USER 10001:10001
# The default data folder is ./data.
WORKDIR /
VOLUME /data
EXPOSE 8080 9080
ENTRYPOINT ["synod"]
CMD ["serve"]
