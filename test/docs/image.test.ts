/** Goal: the image has what the node needs and nothing secret. Method: read Dockerfile and compose file; test/deploy/image.interop.ts builds the image. */
import { readFile, readdir } from 'node:fs/promises'
import { posix } from 'node:path'
import t from 'tap'
import { ROOT, readSources } from '../../docs/generate/sources.ts'
import { configSchema } from '../../node/config/config.ts'
import { EXTERNAL } from '../../scripts/bundle-program.js'

const text = (path: string): Promise<string> => readFile(new URL(path, ROOT), 'utf8')
const dockerfile = await text('Dockerfile')

t.test('every folder that the node reaches by imports is copied, and the builder may see it', async (t) => {
  const sources = await readSources()
  const folders = new Set(sources.map(({ path }) => path.split('/')[0]))
  const reached = new Set(['node', 'main'])
  for (let size = 0; size !== reached.size;) {
    size = reached.size
    for (const { path, code } of sources) {
      if (!reached.has(path.split('/')[0]!)) continue
      for (const [, target] of code.matchAll(/(?:from|import\()\s*['"](\.\.\/[^'"]+)/g)) {
        const [other] = posix.join(path, '..', target!).split('/')
        if (folders.has(other)) reached.add(other!)
      }
    }
  }
  const ignored = await text('.dockerignore')
  for (const room of reached) {
    t.match(dockerfile, new RegExp(`^COPY ${room} \\./${room}$`, 'm'), room)
    t.match(ignored, new RegExp(`^!${room}$`, 'm'), room)
  }
  t.match(ignored, /^\*$/m, 'everything else stays outside')
})

t.test('the image has the packages and definitions that the program loads at run time', async (t) => {
  const sources = await readSources()
  const packages = Object.keys(JSON.parse(await text('package.json')).dependencies)
  const required = sources
    .filter(({ code }) => code.includes('createRequire('))
    .flatMap(({ code }) => packages.filter((name) => code.includes(`'${name}`)))
  t.ok(required.length > 0)
  for (const name of required) t.match(name, EXTERNAL)
  const readers = sources.filter(({ code }) => code.includes("'@medplum/definitions"))
  t.same(readers.map(({ path }) => path), ['interop/fhir/definition-paths.ts'])
})

t.test('the image runs as a user without rights, reports its health and starts the launcher', async (t) => {
  const stages = dockerfile.split(/^FROM /m).slice(1)
  t.equal(stages.length, 2)
  const [built, run] = stages.map((stage) => stage.split(/\s/)[0])
  t.equal(built, run, 'both stages have the same base')
  t.match(run, `node:${(await text('.nvmrc')).trim()}.`, 'the base has the Node that Stele is developed on')
  const last = stages.at(-1)!
  t.match(last, /^USER node$/m)
  t.match(last, /^HEALTHCHECK /m)
  t.match(last, /^ENTRYPOINT \["\/app\/node\/stele"\]$/m)
  t.notMatch(dockerfile, /passphrase|--allow-root/i)
  const schema = configSchema as { properties: Record<'rpc', { properties: { port: { default?: number } } }> }
  const { rpc } = schema.properties
  t.match(last, `CMD ["stele", "health", ${/^CMD \["start", (.*)/m.exec(last)![1]}`, "the health check reads the default command's file")
  t.match(last, new RegExp(`^EXPOSE .*${String(rpc.properties.port.default)}`, 'm'))
})

t.test('the trial compose file publishes RPC and health on loopback only and gives each node its own folder', async (t) => {
  const compose = await text('ops/compose-trial.yaml')
  const published = [...compose.matchAll(/"([^"]*:\d+:\d+)"/g)].map(([, port]) => port!)
  t.equal(published.length, 8)
  for (const port of published) t.match(port, /^127\.0\.0\.1:/)
  for (const n of [1, 2, 3, 4]) t.match(compose, `volumes: ["node${n}:/network/node${n}"]`)
  t.ok((await readdir(new URL('ops/', ROOT))).includes('compose-init.sh'))
})
