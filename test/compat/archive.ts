/** Packs a stopped network into a fixture's archive, and unpacks it. Packing needs GNU tar. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { gzipSync } from 'node:zlib'

/** Diagnostics of LevelDB and of `stele up`. LevelDB's numbered *.log files hold data. */
const LOGS = ['LOG', 'LOG.old', 'node.log', 'custodian.log', 'gateway.log']
/** Each start of `stele up` writes this file again, with the paths of that run. */
const NODE_COMMANDS = './people/nodes.json'

/** Throws if a file mentions the path of the folder or of the checkout that filled it. */
export function packFolder(
  folder: string,
  archive: string,
  { checkout, mtime }: { checkout: string; mtime: string },
): void {
  const excluded = [...LOGS, NODE_COMMANDS].map((name) => `--exclude=${name}`)
  const metadata = ['--sort=name', '--owner=0', '--group=0', '--numeric-owner', `--mtime=${mtime}`]
  const tar = execFileSync('tar', ['-c', '-C', folder, ...excluded, ...metadata, '.'], {
    maxBuffer: 256 * 1024 * 1024,
  })
  for (const path of [folder, checkout]) assert.ok(!tar.includes(path), `a file mentions ${path}`)
  mkdirSync(dirname(archive), { recursive: true })
  writeFileSync(archive, gzipSync(tar, { level: 9 }))
}

/** Key files keep mode 0600 under any umask, and belong to the current user. */
export function unpackFolder(archive: string, folder: string): void {
  execFileSync('tar', ['-xzpf', archive, '--no-same-owner', '-C', folder])
}
