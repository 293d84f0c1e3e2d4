/** Forgets that erased patients were cases of a series, or opted out of a study. */
import type { GatewayContext } from '../core/context.ts'
import { isErased } from '../core/erased.ts'
import { studyFiles } from './stores.ts'

export async function forgetErased(context: GatewayContext): Promise<void> {
  const erasedAmong = async (accounts: readonly string[]): Promise<Set<string>> => {
    const erased = new Set<string>()
    for (const account of accounts) {
      context.signal.throwIfAborted()
      if (await isErased(context, account)) erased.add(account)
    }
    return erased
  }

  const cases = await studyFiles(context, 'cases')
  for await (const [study, { times }] of cases.entries()) {
    const erased = await erasedAmong(Object.keys(times))
    if (erased.size === 0) continue
    await cases.exclusive(study, async () => {
      const now = (await cases.get(study))!
      const left = Object.entries(now.times).filter(([account]) => !erased.has(account))
      await cases.put(study, { ...now, times: Object.fromEntries(left) })
    })
  }

  const optOuts = await studyFiles(context, 'optOuts')
  for await (const [key, accounts] of optOuts.entries()) {
    const erased = await erasedAmong(accounts)
    if (erased.size === 0) continue
    await optOuts.exclusive(key, async () => {
      await optOuts.put(
        key,
        (await optOuts.get(key))!.filter((account) => !erased.has(account)),
      )
    })
  }
}
