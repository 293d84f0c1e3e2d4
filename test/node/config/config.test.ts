import t from 'tap'
import { loadConfig, parseConfig } from '../../../node/config/config.ts'
import { listenerOptions } from '../../../node/node-process.ts'
import { explain } from '../../../cli/support/output.ts'
import { parseCustodianConfig } from '../../../custodian-api/config/config.ts'

const sound = ['version: 1', 'node: 1', 'genesis: genesis.json', 'dataDir: data', 'keystore: node.json']
/** What the command line would print of a refusal. */
function refusalOf(text: string): string {
  try {
    parseConfig(text, 'x')
  } catch (error) {
    return explain(error)
  }
  return 'accepted'
}

const parse = (...lines: string[]) => parseConfig(lines.join('\n'), '/etc/stele/config.yaml')

t.test('a short file is completed with defaults, frozen, with absolute paths', (t) => {
  const config = parse(...sound, 'rpc: {port: 80}')
  t.equal(config.genesis, '/etc/stele/genesis.json')
  t.equal(config.rpc.host, '127.0.0.1')
  t.equal(config.rpc.port, 80)
  t.equal(config.consensus.tickMs, 100)
  t.throws(() => { (config.rpc as { port: number }).port = 1 }, TypeError)
  t.end()
})

t.test('the listener is told which names and origins it serves, and how much', (t) => {
  const { rpc } = parse(...sound, 'rpc: {allowedHosts: [node.example.org], allowedOrigins: ["https://app.example.org"], requestsPerMinute: 120, connectionsPerAddress: 3}')
  t.match(listenerOptions(rpc), { port: 8545, allowedHosts: ['node.example.org'], allowedOrigins: ['https://app.example.org'], requestsPerSecond: 2, connectionsPerAddressMax: 3 })
  for (const wrong of ['allowedHosts: ["node.example.org:443"]', 'allowedOrigins: ["https://app.example.org/"]']) t.throws(() => parse(...sound, `rpc: {${wrong}}`), { code: 'CONFIG_INVALID' }, 'would never be met')
  t.end()
})

t.test('a mistake is named with its key, line and rule', (t) => {
  t.throws(() => parse(...sound, 'rpc:', '  prot: 5'), { code: 'CONFIG_INVALID', details: { key: 'rpc.prot', line: 7, rule: 'unknown key', didYouMean: 'port' } })
  t.throws(() => parse(...sound, 'rpc:', '  port: 99999'), { code: 'CONFIG_INVALID', details: { key: 'rpc.port', line: 7, rule: 'must be <= 65535' } })
  t.throws(() => parse(...sound, 'rpc: {port: "80"}'), { code: 'CONFIG_INVALID', details: { key: 'rpc.port', rule: 'must be integer' } })
  t.throws(() => parse(...sound.slice(1)), { code: 'CONFIG_INVALID' }, 'a missing key')
  t.throws(() => parse(...sound, 'node: 2'), { code: 'CONFIG_SYNTAX', details: { line: 6 } }, 'a key given twice')
  t.throws(() => parse(...sound, 'rpc: ['), { code: 'CONFIG_SYNTAX' })
  for (const text of ['hunter2: {hunter2', '\u0001hunter2 @: -', '- hunter2\nhunter2: x']) t.notMatch(refusalOf(text), /hunter2/, 'a file named by mistake is not quoted')
  t.match(refusalOf('\u0001hunter2 @: -'), /CONFIG_SYNTAX/)
  t.throws(() => parse(...sound.map((line) => line.replace('node: 1', 'node: "no"'))), { code: 'CONFIG_INVALID', details: { key: 'node' } })
  t.throws(() => loadConfig(`${t.testdir()}/absent.yaml`), { code: 'CONFIG_UNREADABLE', details: { reason: 'ENOENT' } })
  t.end()
})

t.test('aliases work, within a bound', (t) => {
  t.equal(parse(...sound, 'rpc: {host: &host 127.0.0.2}', 'admin: {host: *host}').admin.host, '127.0.0.2')
  t.same(parse(...sound, 'rpc: &listener {host: 127.0.0.2, port: 1}', 'admin: {<<: *listener, port: 2}').admin, { host: '127.0.0.2', port: 2 })
  t.throws(() => parse(...sound, 'rpc: *absent'), { code: 'CONFIG_SYNTAX', details: { line: 6, reason: /no anchor/ } })
  t.throws(() => parse(...sound, 'rpc: &self {host: *self}'), { code: 'CONFIG_SYNTAX', details: { line: 6, reason: /own anchor/ } })
  t.throws(() => parse(...sound, 'rpc: {<<: 5}'), { code: 'CONFIG_SYNTAX', details: { line: 6, reason: /merged/ } })
  const nested = Array.from({ length: 12 }, (_, i) => `a${i + 1}: &a${i + 1} [${`*a${i}, `.repeat(10)}]`)
  t.throws(() => parse('a0: &a0 x', ...nested), { code: 'CONFIG_SYNTAX', details: { line: 5, reason: /more than 10000/ } })
  t.end()
})

t.test('a choice may have any letter case, and a wrong one is told the choices', (t) => {
  t.equal(parse(...sound, 'log: {level: WARN}').log.level, 'warn')
  t.throws(() => parse(...sound, 'log: {level: loud}'), { details: { line: 6, rule: 'must be one of debug, info, warn, error' } })
  t.throws(() => parse('version: 2', ...sound.slice(1)), { details: { key: /^version$/, rule: 'must be the number 1' } })
  t.end()
})

t.test('an empty section or list takes its defaults; an empty value is an error', (t) => {
  t.same(parse(...sound, 'log:', '  # level: debug', 'p2p:', '  routes:'), parse(...sound))
  t.throws(() => parse(...sound, 'passphraseFile:'), { code: 'CONFIG_INVALID', details: { key: 'passphraseFile' } })
  t.throws(() => parse(...sound, 'lgo:'), { code: 'CONFIG_INVALID', details: { rule: 'unknown key' } })
  t.throws(() => parse(''), { code: 'CONFIG_INVALID', details: { rule: /version, node/ } })
  t.end()
})

t.test('the custodian reads its file in the same way', (t) => {
  const text = 'version: 1\nmember: 1\ngenesis: g\nrpc: http://node\noperator: o\ndataDir: d\npassphraseFile: &words w\nmasterPassphraseFile: *words\nsocketAccess: Group\nlog:\n'
  t.match(parseCustodianConfig(text, '/etc/c.yaml'), { masterPassphraseFile: '/etc/w', socketAccess: 'group', log: { level: 'info' } })
  t.end()
})

t.test('a path in another encoding is refused, and a comment is not', (t) => {
  const file = (...lines: string[]) => Buffer.from(lines.join('\n'), 'latin1')
  const folder = t.testdir({ path: file(...sound, 'passphraseFile: clé'), comment: file(...sound, '# clé') })
  t.throws(() => loadConfig(`${folder}/path`), { code: 'CONFIG_SYNTAX', details: { line: 6, reason: /UTF-8/ } })
  t.equal(loadConfig(`${folder}/comment`).node, 1)
  t.equal(parseConfig(sound.join('\r'), 'x').node, 1, 'any line end works')
  t.end()
})
