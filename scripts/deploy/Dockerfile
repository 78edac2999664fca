# An image with one hearsay node. Build it in the root of the repository:
#
#   docker build -f scripts/deploy/Dockerfile -t hearsay .

ARG NODE_IMAGE=node:26-slim

FROM ${NODE_IMAGE} AS build
WORKDIR /source
COPY package.json package-lock.json .npmrc ./
RUN npm ci --ignore-scripts
COPY . .
RUN npm pack --pack-destination /tmp
# The packed code, with the locked versions of the packages that a node needs at run time.
WORKDIR /opt/hearsay
RUN tar -xzf /tmp/hearsay-*.tgz --strip-components=1 package/dist package/package.json package/LICENSE \
  && cp /source/package-lock.json /source/.npmrc . \
  && npm ci --omit=dev --omit=optional --ignore-scripts \
  && chmod 755 dist/src/program/main.js

FROM ${NODE_IMAGE}
COPY --from=build /opt/hearsay /opt/hearsay
RUN ln -s /opt/hearsay/dist/src/program/main.js /usr/local/bin/hearsay \
  && install -d -o 1000 -g 1000 /data
# A number, because Kubernetes cannot tell from a name that the user is not root.
USER 1000:1000
# The data folder lies within the volume, so that a backup can be restored next to it.
ENV HEARSAY_DATA_DIR=/data/hearsay
ENV HEARSAY_LISTEN=:7070
VOLUME /data
EXPOSE 7070
# The check follows HEARSAY_LISTEN, and like the node ignores quotes and spaces around it. It cannot see the flag --listen.
# Without the default agent, it ignores a proxy that NODE_USE_ENV_PROXY enables.
HEALTHCHECK --interval=10s --timeout=5s --start-period=5m \
  CMD ["node", "-e", "http.get(`http://${(process.env.HEARSAY_LISTEN?.replace(/[\\s\"']/g, '') || ':7070').replace(/^:/, '127.0.0.1:')}/readyz`, { agent: false }, ({ statusCode }) => process.exit(statusCode === 200 ? 0 : 1))"]
ENTRYPOINT ["hearsay"]
CMD ["serve"]
