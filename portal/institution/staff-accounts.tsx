/** One person's accounts: links or replaces them, and records that the person has left. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { linkStaff, markOnlyStaffAccount, recordStaffDeparture, unlinkStaff } from 'stele/portal'
import { getStaffPerson, PERSON_KINDS, type StaffMember } from 'stele/portal'
import { text as common } from '../text/common.ts'
import { text as proposals } from '../text/staff/proposals.ts'
import { text } from '../text/staff/staff.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange, type Change } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Choice, Field, FileField, Form } from '../ui/form.tsx'
import { List, Row } from '../ui/list.tsx'
import { Badge, Card, Note } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { keyOf } from './governance-key.ts'
import { Found } from './staff-search.tsx'
import { explainWith, useStaff } from './use-staff.ts'

export type Key = Awaited<ReturnType<typeof keyOf>> | undefined

const MATCHES_MAX = 8

const describe = ({ account, signIn }: StaffMember): string =>
  text.accountOf(text.waysIn[signIn], account.slice(0, 8))

const hintOf = (other: StaffMember): string =>
  other.suspended ? `${describe(other)}. ${text.suspended}` : describe(other)

/** The person's shut accounts whose consents do not hold for the working account `heir`. */
export function findNotPassedOn(heir: StaffMember, own: readonly StaffMember[]): string[] {
  if (heir.suspended) return []
  const shut = own.filter(({ suspended, left }) => suspended && !left).map(({ account }) => account)
  return shut.filter((account) => !heir.usesConsentsOf.includes(account))
}

export function StaffAccounts(props: {
  readonly person: StaffMember
  readonly own: readonly StaffMember[]
  readonly isSelf: boolean
  readonly onChoose: (person: StaffMember) => void
  readonly onInvite: () => void
  readonly onLost: () => void
  readonly onChanged: () => void
}): JSX.Element {
  const { person, own, isSelf } = props
  const { account } = person
  const { client, at } = useStaff()
  const [asking, setAsking] = useState<'link' | 'unlink' | 'left' | 'passOn'>()
  const change = useChange()
  const isLinked = person.accounts.length > 1
  const working = own.filter(({ suspended }) => !suspended)
  const sharesAll = working.every((each) =>
    working.every((other) => other === each || each.usesConsentsOf.includes(other.account)),
  )
  const hasOtherKeys = working.some((each) => each.signIn === 'none' && each.kind === person.kind)
  const isReplaceable =
    person.signIn === 'none' && !person.left && !(person.suspended && hasOtherKeys)
  const waiting = findNotPassedOn(person, own)
  async function passOn(governanceKey: Key): Promise<void> {
    if (governanceKey === undefined) throw new UserError(text.keyNeeded)
    for (const other of waiting) await linkStaff(client, at, { account, other, governanceKey })
    const after = await getStaffPerson(client, at, account)
    if (
      findNotPassedOn(
        after.find((each) => each.account === account)!,
        after,
      ).length > 0
    )
      throw new UserError(text.needsUpgrade)
  }
  const run = (work: () => Promise<unknown>): Promise<boolean> =>
    change.run(async () => {
      await work().catch(explainWith(text.refused))
      setAsking(undefined)
      props.onChanged()
    })
  const ask = (what: typeof asking) => (): void => {
    change.reset()
    setAsking(what)
  }
  const dialog = { change, run, onClose: ask(undefined) }
  return (
    <Card title={text.accounts} lead={text.accountsLead}>
      {person.signIn === 'unmatched' && <Note tone="warning">{text.unmatchedHint}</Note>}
      {!sharesAll && <Note>{text.notShared}</Note>}
      {waiting.length > 0 && <Note tone="warning">{text.notPassedOn}</Note>}
      <List>
        {own.map((each) => (
          <Row
            key={each.account}
            title={each.name}
            detail={describe(each)}
            aside={each.suspended && <Badge tone="danger">{text.suspended}</Badge>}
            {...(each.account !== account && { onClick: () => props.onChoose(each) })}
          />
        ))}
      </List>
      {!isSelf && (
        <div class="actions">
          {waiting.length > 0 && (
            <Button kind="primary" onClick={ask('passOn')}>
              {text.passOn}
            </Button>
          )}
          {isReplaceable && <Button onClick={props.onLost}>{text.lost}</Button>}
          <Button onClick={ask('link')}>{text.link}</Button>
          {person.signIn === 'unmatched' && (
            <Button
              busy={change.isPending}
              onClick={() => run(() => markOnlyStaffAccount(client, at, { account }))}
            >
              {text.only}
            </Button>
          )}
          {!person.suspended && own.every(({ signIn }) => signIn !== 'none') && (
            <Button onClick={props.onInvite}>{text.inviteSame}</Button>
          )}
          {isLinked && <Button onClick={ask('unlink')}>{text.unlink}</Button>}
          <Button kind="danger" onClick={ask('left')}>
            {text.hasLeft}
          </Button>
        </div>
      )}
      {asking === undefined && <ChangeStatus change={change}>{text.saved}</ChangeStatus>}
      {asking === 'link' && <Link {...dialog} person={person} />}
      {asking === 'passOn' && (
        <WithKey
          {...dialog}
          title={text.passOn}
          keyLabel={text.passOnKey}
          keyHint={text.passOnHint}
          send={passOn}
        />
      )}
      {asking === 'unlink' && (
        <WithKey
          {...dialog}
          title={text.unlink}
          keyHint={text.unlinkKeyHint}
          send={(governanceKey) => unlinkStaff(client, at, { account, governanceKey })}
        />
      )}
      {asking === 'left' && (
        <Dialog title={text.leftTitle(person.name)} onClose={dialog.onClose}>
          <p>{text.leftEffect}</p>
          <p>{text.leftHint}</p>
          <div class="actions">
            <Button
              kind="danger"
              busy={change.isPending}
              onClick={() => run(() => recordStaffDeparture(client, at, { account }))}
            >
              {text.endAccess}
            </Button>
            <Button kind="quiet" onClick={dialog.onClose}>
              {common.cancel}
            </Button>
          </div>
          <ChangeStatus change={change} />
        </Dialog>
      )}
    </Card>
  )
}

interface Asking {
  readonly change: Change
  readonly run: (work: () => Promise<unknown>) => unknown
  readonly onClose: () => void
}

function Link(props: Asking & { readonly person: StaffMember }): JSX.Element {
  const { person } = props
  const { client, at } = useStaff()
  const [typed, setTyped] = useState(person.name)
  const [other, setOther] = useState<string>()
  const search = (name: string): void => {
    setTyped(name)
    setOther(undefined)
  }
  const send = async (governanceKey: Key): Promise<void> => {
    if (other === undefined) throw new UserError(text.chooseAccount)
    await linkStaff(client, at, { account: person.account, other, governanceKey })
  }
  return (
    <WithKey {...props} title={text.link} keyHint={text.linkKeyHint} send={send}>
      <Field type="search" label={text.search} value={typed} onInput={search} maxLength={100} />
      <Found search={typed}>
        {({ staff }) => {
          const options = staff
            .filter(({ account, kind }) => account !== person.account && isPerson(kind))
            // A new sign-in may belong to somebody who has left, and must then inherit her bars.
            .filter(({ left }) => !left || person.signIn === 'unmatched')
            .slice(0, MATCHES_MAX)
            .map((each) => ({ value: each.account, label: each.name, hint: hintOf(each) }))
          const hint = options.length === 0 ? text.noMatch : text.otherAccountHint
          return (
            <Choice<string>
              label={text.otherAccount}
              hint={hint}
              options={options}
              value={other}
              onChange={setOther}
            />
          )
        }}
      </Found>
    </WithKey>
  )
}

/** A change that does more with the governance key, which never leaves the browser. */
export function WithKey(
  props: Asking & {
    readonly title: string
    readonly keyLabel?: string
    readonly keyHint: string
    readonly send: (key: Key) => Promise<void>
    readonly children?: JSX.Element[]
  },
): JSX.Element {
  const { change, onClose } = props
  const [file, setFile] = useState<File>()
  const [passphrase, setPassphrase] = useState('')
  const send = async (): Promise<void> => props.send(file && (await keyOf(file, passphrase)))
  return (
    <Dialog title={props.title} onClose={onClose}>
      <Form onSubmit={() => props.run(send)}>
        {props.children}
        <FileField
          label={props.keyLabel ?? text.keyFile}
          hint={props.keyHint}
          onChange={([one]) => setFile(one)}
        />
        {file && (
          <Field
            type="password"
            label={proposals.passphrase}
            value={passphrase}
            onInput={setPassphrase}
            required
          />
        )}
        <div class="actions">
          <Button kind="primary" submit busy={change.isPending}>
            {text.save}
          </Button>
          <Button kind="quiet" onClick={onClose}>
            {common.cancel}
          </Button>
        </div>
        <ChangeStatus change={change} />
      </Form>
    </Dialog>
  )
}

export const isPerson = (kind: string): boolean => PERSON_KINDS.includes(kind)
