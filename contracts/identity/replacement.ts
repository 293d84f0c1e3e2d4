/** Lets the governance key pass a suspended account's consents to the person's new account. */
import type { personCalls } from '../../primitives/calls/persons.ts'
import type { Infer } from '../../primitives/codec.ts'
import type { Call } from '../runtime/contract.ts'
import { accounts } from './accounts.ts'
import { replacements } from './persons.ts'

/** After an approved `link`, each account replaces the other if that one is suspended. */
export const recordingReplacement = (link: Call<unknown, unknown>): Call<unknown, unknown> => ({
  ...link,
  apply(context, args, prepared) {
    link.apply(context, args, prepared)
    const { account, other, approval } = args as Infer<typeof personCalls.link>
    if (approval === null) return
    const { height } = context.block
    if (context.get(accounts, other)!.suspended) context.put(replacements, [account, other], height)
    if (context.get(accounts, account)!.suspended)
      context.put(replacements, [other, account], height)
  },
})
