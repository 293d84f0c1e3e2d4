// Runs HAPI FHIR's validator, which shares no code with ours. Needs JDK 25 and Maven.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { shared } from '../helpers/runner/shared.ts'
import { installed, run } from './cache.ts'

const POM = join(import.meta.dirname, 'hapi/pom.xml')
const SOURCES = ['Validate', 'Client', 'Poller'].map((name) =>
  join(import.meta.dirname, `hapi/${name}.java`),
)
const IPS = 'hl7.fhir.uv.ips@2.0.0'
const COPY_JARS = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies'
const OID_REGISTRY = 'oidregistry.csv'
export const JVM_FLAGS = [
  // The quick compiler and the simple collector use least CPU in a run this short.
  '-XX:TieredStopAtLevel=1',
  '-XX:+UseSerialGC',
  // Each growth of the heap or of the space for classes would cost a full collection.
  '-Xms1g',
  '-XX:MetaspaceSize=256m',
  // HAPI keeps the definitions that it loads, so copying them between young spaces is wasted.
  '-XX:MaxTenuringThreshold=0',
  '-XX:+UseTransparentHugePages',
  '-XX:+UnlockDiagnosticVMOptions',
  '-XX:-BytecodeVerificationRemote',
  // The JVM's warnings must stay out of the answers.
  '-XX:+DisplayVMOutputToStderr',
  '-Xlog:disable',
  '-Dfile.encoding=UTF-8',
]

async function install(folder: string): Promise<void> {
  // A repository of its own, because Maven does not lock the shared one.
  const repository = join(folder, 'repository')
  const options = [`-Dmaven.repo.local=${repository}`, `-DoutputDirectory=${folder}`]
  await run('mvn', ['--batch-mode', '--quiet', '--file', POM, ...options, COPY_JARS])
  await rm(repository, { recursive: true })
  await run('javac', ['-proc:none', '-cp', join(folder, '*'), '-d', folder, ...SOURCES])
}

/** The folder with HAPI's jars and our classes. */
export async function installHapi(): Promise<string> {
  const recipe = (await Promise.all([POM, ...SOURCES].map((path) => readFile(path)))).join('')
  return installed('hapi', recipe, install)
}

/** HL7's profiles of the International Patient Summary. Only their own files are needed. */
export const installIpsProfiles = (): Promise<string> =>
  installed('ips', IPS, async (folder) => {
    await run('npm', ['pack', IPS, '--ignore-scripts', '--pack-destination', folder])
    const archive = join(folder, `${IPS.replace('@', '-')}.tgz`)
    await run('tar', ['-xzf', archive, '-C', folder, '--strip-components=1'])
  })

/**
 * HAPI parses its whole registry of OIDs again for each resource, which takes a third of its time,
 * and only asks whether the resource's OIDs are in it. So `folder` goes first on the class path,
 * with a copy that `narrowTo` cuts down to the OIDs of a text.
 */
async function copyOidRegistry(t, hapi: string) {
  const folder = await mkdtemp(join(tmpdir(), 'stele-oids-'))
  t.teardown(() => rm(folder, { recursive: true }))
  const jar = (await readdir(hapi)).find((name) => name.startsWith('org.hl7.fhir.utilities-'))
  await promisify(execFile)('jar', ['xf', join(hapi, jar), OID_REGISTRY], { cwd: folder })
  const path = join(folder, OID_REGISTRY)
  const [heading, ...rows] = (await readFile(path, 'utf8')).split('\n')
  function narrowTo(input: string): Promise<void> {
    const oids = new Set(input.match(/\d+(?:\.\d+)*/g))
    const needed = rows.filter((row) => oids.has(row.split(',', 1)[0].trim()))
    return writeFile(path, [heading, ...needed].join('\n'))
  }
  return { folder, narrowTo }
}

/** The JVM reads one line of resources, and answers with one line of errors. */
const startHapi = shared(async (t) => {
  const [hapi, profiles] = await Promise.all([installHapi(), installIpsProfiles()])
  const registry = await copyOidRegistry(t, hapi)
  const jvm = spawn('java', [
    ...JVM_FLAGS,
    '-cp',
    `${registry.folder}:${hapi}:${join(hapi, '*')}`,
    'Validate',
    profiles,
  ])
  const log = text(jvm.stderr)
  const answers = createInterface(jvm.stdout)[Symbol.asyncIterator]()
  await once(jvm, 'spawn')
  const ended = once(jvm, 'close')
  t.teardown(() => jvm.kill() && ended)
  return async (resources) => {
    const input = JSON.stringify(resources)
    await registry.narrowTo(input)
    jvm.stdin.write(`${input}\n`)
    const { done, value } = await answers.next()
    if (done) throw new Error(`HAPI ended:\n${(await log).slice(-4000)}`)
    return JSON.parse(value)
  }
})

/**
 * The errors that HAPI finds in the JSON text of each resource, by name. A valid resource has an
 * empty list. Starting takes many seconds, so pass all resources in one call, and add the file to
 * HAPI's group in test/helpers/runner/jobs.ts.
 */
export async function validateWithHapi(
  t,
  resources: Record<string, string>,
): Promise<Record<string, string[]>> {
  const validate = await startHapi(t)
  return validate(resources)
}
