// A search by staff first has the own hospital's index catch up.
import t from 'tap'
import { catchUpOwnIndex } from '../../client/search/own-index.ts'
import { serveOwnIndex } from '../../gateway/portal/staff/own-index.ts'

const client = { signedHeaders: () => ({}) }
const at = (fetch) => ({ member: 1, portal: 'http://127.0.0.1:1', fetch })

t.test('it reports whether the custodian has caught up', async (t) => {
  for (const [failure, expected] of [
    [null, true],
    ['CUSTODIAN_INDEX_PENDING', false],
  ]) {
    const commands = []
    const custodian = { index: async (command) => (commands.push(command), { failure }) }
    const methods = {}
    const api = { signed: (name, _schema, answer) => (methods[`/api/${name}`] = answer) }
    serveOwnIndex(api, { institution: { custodian } })
    const nurse = { isOwn: true, kind: 'clinician', role: 'nurse' }
    const fetch = async (url) => Response.json(await methods[new URL(url).pathname]({}, nurse))
    t.equal(await catchUpOwnIndex(client, at(fetch)), expected)
    t.same(commands, ['catchUp'])
  }
})

t.test('a gateway that is down stops no search, and an older one has no batch', async (t) => {
  const down = () => Promise.reject(new TypeError('fetch failed'))
  const older = async () => Response.json({ error: { code: 'GATEWAY_NOT_FOUND', message: '' } })
  t.equal(await catchUpOwnIndex(client, at(down)), false)
  t.equal(await catchUpOwnIndex(client, at(older)), true)
})
