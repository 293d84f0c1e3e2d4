# Stele's node, custodian, gateway and portal. See docs/operators/deployment.md.
# It runs the same bundle as the package.
#   docker build -t stele .
#   docker run --read-only -v stele-tmp:/tmp --network host -v ./hospital-a:/data stele

# Both stages have the same release of Node 26.
FROM node:26.15.1-bookworm-slim AS build
WORKDIR /app
COPY package.json package-lock.json ./
# Install scripts are not needed: native parts come as prebuilt files inside their packages.
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY tsconfig.json tsconfig.build.json LICENSE NOTICE ./
COPY scripts ./scripts
COPY portal ./portal
COPY primitives ./primitives
COPY consensus ./consensus
COPY contracts ./contracts
COPY privacy ./privacy
COPY p2p ./p2p
COPY state ./state
COPY vault ./vault
COPY rpc ./rpc
COPY client ./client
COPY interop ./interop
COPY node ./node
COPY host ./host
COPY keystore ./keystore
COPY custodian-api ./custodian-api
COPY storage ./storage
COPY clinical ./clinical
COPY custodian ./custodian
COPY institution ./institution
COPY datasets ./datasets
COPY cedar ./cedar
COPY gateway ./gateway
COPY cli ./cli
COPY add-ons ./add-ons
COPY main ./main
COPY ops ./ops
# The manual, and the samples that it links to.
COPY *.md ./
COPY docs ./docs
COPY examples ./examples
RUN node scripts/build.js && node scripts/image-files.js /image

FROM node:26.15.1-bookworm-slim
# Compiled code is kept in the container's own temporary folder.
ENV NODE_ENV=production NODE_COMPILE_CACHE=/tmp/node-compile-cache
WORKDIR /app
COPY --from=build /image ./
RUN chmod 755 node/stele && ln -s /app/node/stele /usr/local/bin/stele && mkdir /data && chown node:node /data

# The program's files belong to root; the process may write to /data alone, so the root file system can be read-only.
USER node
VOLUME /data
# Peers, RPC, health and metrics. RPC and health listen on loopback unless the configuration says otherwise.
EXPOSE 9000 8545 8546
STOPSIGNAL SIGTERM
# Asks whether the service is alive, not whether it is ready: restarting a node that waits for its quorum helps nothing.
# A container with another command needs a check with that command's file, as in ops/compose-setup.yaml.
HEALTHCHECK --interval=30s --timeout=10s --start-period=60s --retries=3 \
  CMD ["stele", "health", "--config", "/data/config.yaml"]
ENTRYPOINT ["/app/node/stele"]
CMD ["start", "--config", "/data/config.yaml"]
