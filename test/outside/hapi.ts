// Runs HAPI FHIR's validator, which shares no code with ours. Needs a JDK 17 or later, and Maven.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { shared } from '../helpers/shared.ts'
import { installed, run } from './cache.ts'

const POM = join(import.meta.dirname, 'hapi/pom.xml')
const SOURCES = ['Validate', 'Client'].map((name) => join(import.meta.dirname, `hapi/${name}.java`))
const IPS = 'hl7.fhir.uv.ips@2.0.0'
const COPY_JARS = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies'
/** The quick compiler and the simple collector use least CPU in a run this short. */
export const JVM_FLAGS = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Dfile.encoding=UTF-8']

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

/** The JVM reads one line of resources, and answers with one line of errors. */
const startHapi = shared(async (t) => {
  const [hapi, profiles] = await Promise.all([installHapi(), installIpsProfiles()])
  const jvm = spawn('java', [
    ...JVM_FLAGS,
    '-cp',
    `${hapi}:${join(hapi, '*')}`,
    'Validate',
    profiles,
  ])
  const log = text(jvm.stderr)
  const answers = createInterface(jvm.stdout)[Symbol.asyncIterator]()
  await once(jvm, 'spawn')
  const ended = once(jvm, 'close')
  t.teardown(() => jvm.kill() && ended)
  return async (resources) => {
    jvm.stdin.write(`${JSON.stringify(resources)}\n`)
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
