/** Shows a patient the code that an officer must confirm before she takes over her account. */
import type { JSX } from 'preact'
import type { Vault } from '../account/vault.ts'
import { useNetwork } from '../app/session.ts'
import { ShortCode } from '../approvals/short-code.tsx'
import { usePolling } from '../approvals/use-polling.ts'
import { text } from '../text/representatives.ts'
import type { Load } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'

const POLL_MS = 3_000

/** The relations whose keys wait for that approval. With `token`, only that of one invitation. */
export function waitingRelations(
  { keyring: { wallet, joinings } }: Vault,
  token?: string,
): { index: number; member: number }[] {
  const waiting = joinings.filter(
    (each) => each.needsApproval && (token === undefined || each.token === token),
  )
  return wallet.relations.filter(
    ({ account, seed }) => account === undefined && waiting.some((each) => each.seed === seed),
  )
}

/** `joining` redeems the invitation, and is repeated while a code is shown. */
export function TakeoverCodes(props: {
  readonly vault: Vault
  readonly joining: Load<unknown>
}): JSX.Element {
  const { institution } = useNetwork()
  const waiting = waitingRelations(props.vault)
  usePolling(props.joining, POLL_MS, waiting.length > 0)
  return (
    <>
      {waiting.map(({ index, member }) => (
        <Card key={index} title={text.takeOver} lead={institution(member).name}>
          <p>{text.takeOverLead}</p>
          <p>{text.showCode}</p>
          <ShortCode keys={props.vault.openWallet().wallet.keys(index)} />
        </Card>
      ))}
    </>
  )
}
