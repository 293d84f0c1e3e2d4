/** Lists the accounts whose charts an institution keeps. */
import type { Client } from '../../client/create-client.ts'
import type { RpcCustodySubjects } from '../../primitives/rpc-types.ts'

export async function* subjectPages(client: Client): AsyncGenerator<RpcCustodySubjects> {
  let from: RpcCustodySubjects['next'] = null
  do {
    const params = { consistency: 'linearizable', ...(from && { from }) } as const
    const page: RpcCustodySubjects = await client.callSigned('custody_subjects', params)
    yield page
    from = page.next
  } while (from !== null)
}
