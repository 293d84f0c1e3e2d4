// Stands in for a kubelet: runs a rendered container as a process that has only its own mounts.
import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { below, mount, ROOT, watch } from './image.ts'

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
    const [program, ...args] = container.command.map((part) => below(root, part))
    const running = watch(spawn(program, args, { cwd: root, env }))
    const port = (name) => portOf(container.ports.find((each) => each.name === name).containerPort)
    const probes = ['startup', 'liveness', 'readiness']
      .flatMap((probe) => container[`${probe}Probe`]?.httpGet ?? [])
      .map((get) => `${get.scheme}://localhost:${port(get.port)}${get.path}`)
    return { ...running, root, port, probes }
  }
}
