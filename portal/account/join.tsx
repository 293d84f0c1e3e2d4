/** Opens an invitation: it makes a new wallet, or adds a hospital to the one on this device. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { createWallet, exportWallet } from 'stele'
import { newRecoveryCode, type PortalLink } from 'stele/portal'
import { navigate } from '../app/router.ts'
import { usePortal, type Session } from '../app/session.ts'
import { Choices } from '../emergency/choices.tsx'
import { text } from '../text/account-screens.ts'
import { Button } from '../ui/button.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { enter, refresh } from './enter.ts'
import { explainRefusal, Identify, OtherPortals, PasteLink } from './invitation.tsx'
import { useLink } from './link.ts'
import { Protect } from './protect.tsx'
import { join, type Invited } from './redeem.ts'
import { Unlock, useLocks } from './unlock.tsx'
import { currentVault, Vault, type AddLock } from './vault.ts'
import { JOIN_KINDS } from './join-kinds.ts'
import { StartAfresh } from '../recovery/start-afresh.tsx'
import { TakeoverCodes, waitingRelations } from '../representatives/takeover-code.tsx'
import { text as acting } from '../text/representatives.ts'

export default function Join(): JSX.Element {
  const arrived = useLink('join')
  return <Steps key={arrived?.token} arrived={arrived} />
}

function Steps({ arrived }: { readonly arrived: PortalLink | undefined }): JSX.Element {
  const portal = usePortal()
  const { session } = portal
  const stored = useLocks()
  const [link, setLink] = useState(arrived)
  const [mayReplace, setReplace] = useState(false)
  const onStart = (): void => setReplace(true)
  const step = (hasWallet: boolean): JSX.Element => {
    if (link === undefined) return <PasteLink onLink={setLink} />
    if (!hasWallet || mayReplace) return <NewWallet link={link} mayReplace={mayReplace} />
    const adding = <AddHospital link={link} vault={currentVault()!} />
    // A thief may have a copy of such a wallet, with its recovery code, so it must get no new keys.
    if (!isShutOutAt(session!, link.member) && !hasShutStaffAccount(session!)) return adding
    return <StartAfresh link={link} onStart={onStart} otherwise={adding} />
  }
  if (session?.sample !== undefined) {
    return (
      <Page title={text.join} back="/account">
        <Note>{text.sampleCannotJoin}</Note>
      </Page>
    )
  }
  return (
    <Page
      title={stored.value && !mayReplace ? text.invitation : text.join}
      back={session ? '/account' : '/'}
    >
      <Loaded load={stored}>
        {(locks) =>
          locks === null || session !== undefined || mayReplace ? (
            step(locks !== null)
          ) : (
            <>
              <Unlock
                locks={locks}
                title={text.unlockFirst}
                lead={text.unlockFirstLead}
                onOpen={(vault) => enter(portal, vault)}
              />
              {link && <StartAfresh link={link} onStart={onStart} />}
            </>
          )
        }
      </Loaded>
    </Page>
  )
}

/** Whether the wallet has a patient's account at `member` that it can no longer use. */
const isShutOutAt = ({ wallet, patientAccounts }: Session, member: number): boolean =>
  wallet.relations.some((each) => each.member === member && each.recovered && each.account) &&
  !patientAccounts.some((each) => each.member === member)

const hasShutStaffAccount = ({ wallet, staff }: Session): boolean =>
  wallet.relations.some(({ account, recovered, acting }) => account && !recovered && !acting) &&
  (staff === undefined || staff.suspended)

function NewWallet({
  link,
  mayReplace,
}: {
  readonly link: PortalLink
  readonly mayReplace: boolean
}): JSX.Element {
  const { chain } = usePortal().network.client
  const [invited, setInvited] = useState<Invited>()
  const [vault, setVault] = useState<Vault>()
  if (invited === undefined) {
    return (
      <Identify link={link} onKnown={setInvited}>
        <OtherPortals link={link} />
      </Identify>
    )
  }
  if (vault !== undefined) return <Redeem invited={invited} vault={vault} />
  const create = async (lock: AddLock): Promise<void> => {
    const wallet = exportWallet(createWallet({ chain: chain.id }))
    const recovery = { code: newRecoveryCode(), generation: 1 }
    const keyring = { wallet, name: invited.name, recovery, joinings: [], isCodeNew: true }
    setVault(await Vault.create(keyring, lock, mayReplace))
  }
  return (
    <>
      <Note tone="good">{text.hello(invited.name)}</Note>
      {invited.patientName && <p>{acting.willActFor(invited.patientName)}</p>}
      <Protect onLock={create} />
    </>
  )
}

function AddHospital({
  link,
  vault,
}: {
  readonly link: PortalLink
  readonly vault: Vault
}): JSX.Element {
  const { session } = usePortal()
  const begun = vault.keyring.joinings.find(({ token }) => token === link.token)
  const [invited, setInvited] = useState<Invited | undefined>(
    begun && { ...begun, ...link, kind: begun.kind },
  )
  const [isConfirmed, setConfirmed] = useState(begun !== undefined)
  const check = (known: Invited): void => {
    const own = vault.keyring.wallet.holder?.birthDate
    // Another person's records would otherwise be shown as part of this person's chart.
    if (
      known.kind !== 'staff' &&
      !known.representative &&
      own !== undefined &&
      own !== known.birthDate
    )
      throw new UserError(text.someoneElse)
    if (known.kind === 'staff' && session!.staff !== undefined)
      throw new UserError(text.hasStaffAccount)
    setInvited(known)
    // She has just said who she is.
    if (known.representative) setConfirmed(true)
  }
  if (invited === undefined)
    return <Identify link={link} holder={vault.keyring.wallet.holder} onKnown={check} />
  if (isConfirmed) return <Redeem invited={invited} vault={vault} />
  return (
    <Card title={text.isThisYou}>
      <p>{text.addTo(invited.name, vault.keyring.name)}</p>
      {invited.patientName && <p>{acting.willActFor(invited.patientName)}</p>}
      <div class="actions">
        <Button kind="primary" onClick={() => setConfirmed(true)}>
          {text.yesAdd}
        </Button>
        <Button to="/account">{text.no}</Button>
      </div>
    </Card>
  )
}

function Redeem({
  invited,
  vault,
}: {
  readonly invited: Invited
  readonly vault: Vault
}): JSX.Element {
  const portal = usePortal()
  const { name } = portal.network.institution(invited.member)
  const isWaiting = (): boolean => waitingRelations(vault, invited.token).length > 0
  const joined = useLoad(async () => {
    await join(portal.network, vault, invited).catch(explainRefusal)
    if (isWaiting()) return { isDone: false }
    await refresh(portal, vault)
    const { lastPath, nextPath = vault.keyring.isCodeNew ? undefined : lastPath } =
      JOIN_KINDS[invited.kind]
    if (nextPath === undefined) return { isDone: true }
    navigate(nextPath, { replace: true })
    return undefined
  }, [vault])
  const needsCode = joined.value?.isDone === true && vault.keyring.isCodeNew
  const isPatient = invited.kind === 'patient'
  const [isAsking, setAsking] = useState(isPatient)
  useEffect(() => {
    if (needsCode && !isAsking) navigate('/account/code', { replace: true })
  }, [needsCode, isAsking])
  if (joined.value?.isDone === false)
    return <Loaded load={joined}>{() => <TakeoverCodes vault={vault} joining={joined} />}</Loaded>
  if (needsCode && isAsking) return <Choices onDone={() => setAsking(false)} />
  return (
    <Loaded load={joined} label={text.joining(name)}>
      {() =>
        !needsCode && (
          <>
            <div role="status">
              <Note tone="good">{text.added(name)}</Note>
            </div>
            {isPatient && <Choices />}
            <Button kind="primary" to="/">
              {text.done}
            </Button>
          </>
        )
      }
    </Loaded>
  )
}
