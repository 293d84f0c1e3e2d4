// The follower's cursor must not age into the audit archive while no notice comes.
import t from 'tap'
import { NoticeFollower } from '../../gateway/mail/notice-follower.ts'

t.test('an empty page moves the stored cursor, but not at every poll', async (t) => {
  const stored = [{ after: 'old' }]
  const store = { get: async () => stored.at(-1), put: async (_key, cursor) => stored.push(cursor) }
  const client = { callSigned: async () => ({ items: [], next: 'tip', more: false }) }
  const follower = new NoticeFollower({ store: async () => store, institution: { client } }, {})
  await follower.catchUp()
  await follower.catchUp()
  t.same(stored, [{ after: 'old' }, { after: 'tip' }])
})
