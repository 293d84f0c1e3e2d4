// Runs HAPI FHIR's validator, which shares no code with ours. Needs a JDK 17 or later, and Maven.
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { installed, run } from './cache.ts'

const POM = join(import.meta.dirname, 'hapi/pom.xml')
const SOURCE = join(import.meta.dirname, 'hapi/Validate.java')
const COPY_JARS = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies'

async function install(folder: string): Promise<void> {
  // A repository of its own, because Maven does not lock the shared one.
  const repository = join(folder, 'repository')
  const options = [`-Dmaven.repo.local=${repository}`, `-DoutputDirectory=${folder}`]
  await run('mvn', ['--batch-mode', '--quiet', '--file', POM, ...options, COPY_JARS])
  await rm(repository, { recursive: true })
  await run('javac', ['-proc:none', '-cp', join(folder, '*'), '-d', folder, SOURCE])
}

/** The folder with HAPI's jars and our class. */
export async function installHapi(): Promise<string> {
  const recipe = (await readFile(POM, 'utf8')) + (await readFile(SOURCE, 'utf8'))
  return installed('hapi', recipe, install)
}

/**
 * The errors that HAPI finds in the JSON text of each resource, by name. A valid resource has an
 * empty list. Starting takes many seconds, so pass all resources in one call.
 */
export async function validateWithHapi(
  resources: Record<string, string>,
): Promise<Record<string, string[]>> {
  const hapi = await installHapi()
  const folder = await mkdtemp(join(tmpdir(), 'stele-hapi-'))
  const [input, output] = [join(folder, 'resources.json'), join(folder, 'errors.json')]
  try {
    await writeFile(input, JSON.stringify(resources))
    // The quick compiler and the simple collector use least CPU in a run this short.
    const jvm = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Dfile.encoding=UTF-8']
    await run('java', [...jvm, '-cp', `${hapi}:${join(hapi, '*')}`, 'Validate', input, output])
    return JSON.parse(await readFile(output, 'utf8')) as Record<string, string[]>
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
