// Stands in for a kubelet: runs a rendered container as a process that has only its own mounts.
import { spawn } from 'node:child_process'
import { existsSync, lstatSync, mkdirSync, mkdtempSync, readdirSync, realpathSync } from 'node:fs'
import { symlinkSync, unlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ROOT, watch } from './processes.ts'

/** Moves the container's absolute paths in `text` below `root`. */
const below = (root, text) =>
  text.replaceAll(/(?<=^|[\s="])\/(?=(?:app|data|etc|run|tmp|usr\/local|volumes)\b)/g, `${root}/`)

/** Links `source` in at `target`. A linked folder above it becomes a folder of links. */
function mount(root, target, source) {
  let path = root
  for (const part of target.split('/').slice(1)) {
    if (existsSync(path) && lstatSync(path).isSymbolicLink()) {
      const linked = realpathSync(path)
      unlinkSync(path)
      mkdirSync(path)
      for (const name of readdirSync(linked)) symlinkSync(join(linked, name), join(path, name))
    }
    mkdirSync(path, { recursive: true })
    path = join(path, part)
  }
  if (existsSync(path)) unlinkSync(path)
  symlinkSync(realpathSync(source), path)
}

/** `secrets` has each Secret's files. `ports` replaces ports, since all pods share loopback. */
export function createPod(folder, of, kind, { secrets, ports }) {
  const { template, volumeClaimTemplates: claims = [] } = of(kind)[0].spec
  const home = mkdtempSync(join(folder, 'pod-'))
  const portOf = (port) => ports[port] ?? port
  const onLoopback = (text) =>
    text
      .replaceAll('0.0.0.0', '127.0.0.1')
      .replaceAll('//city-custodian:', '//localhost:')
      .replaceAll(/(?<=port: )\d+|(?<=localhost:)8549/g, portOf)

  function filesOf({ configMap, secret, projected }, root) {
    if (projected) return projected.sources.flatMap((source) => filesOf(source, root))
    if (configMap) {
      const { data } = of('ConfigMap').find(({ metadata }) => metadata.name === configMap.name)
      const moved = (name, text) => (name.endsWith('.yaml') ? below(root, onLoopback(text)) : text)
      return Object.entries(data).map(([name, text]) => [name, moved(name, text)])
    }
    const data = secrets[secret.secretName ?? secret.name]
    return secret.items?.map(({ key, path }) => [path, data[key]]) ?? Object.entries(data)
  }

  function provide(root, { name, mountPath }) {
    const volume = template.spec.volumes.find((each) => each.name === name)
    const isClaim = claims.some(({ metadata }) => metadata.name === name)
    if (isClaim || volume.emptyDir) {
      const source = join(isClaim ? folder : home, 'volumes', name)
      mkdirSync(source, { recursive: true })
      return mount(root, mountPath, source)
    }
    for (const [file, content] of filesOf(volume, root)) {
      const path = join(root, mountPath, file)
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, content, { mode: 0o644 })
    }
  }

  return function start(name) {
    const container = template.spec.containers.find((each) => each.name === name)
    const root = mkdtempSync(join(home, 'root-'))
    for (const each of container.volumeMounts) provide(root, each)
    const env = { ...process.env, PATH: `${ROOT}/node:${process.env.PATH}`, TMPDIR: `${root}/tmp` }
    for (const { name, value } of container.env) env[name] = below(root, value)
    function run(command) {
      const [program, ...args] = command.map((part) => below(root, part))
      return watch(spawn(program, args, { cwd: root, env }))
    }
    const running = run(container.command)
    const port = (name) => portOf(container.ports.find((each) => each.name === name).containerPort)
    const probes = ['startup', 'liveness', 'readiness']
      .flatMap((probe) => container[`${probe}Probe`]?.exec ?? [])
      .map(
        ({ command }) =>
          () =>
            run(command).ended,
      )
    return { ...running, root, port, probes }
  }
}
