/** A patient's alert rules, and the dialog that adds one. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { fromHex, getDirectories, toHex } from 'stele'
import { listCarers, MEASURES, removeAlertRule, setAlertRule } from 'stele/portal'
import type { DeviceList, Measure } from 'stele/portal'
import { measures, text } from '../../../portal/text/add-ons/devices.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Choice, Field, Select, type Option } from '../../../portal/ui/form.tsx'
import { formatNumber, parseNumber } from '../../../portal/ui/format.ts'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Card } from '../../../portal/ui/page.tsx'
import { UserError } from '../../../portal/ui/states.tsx'
import { FormDialog } from './dialogs.tsx'
import { limitText, type HospitalAccount } from './shared.ts'

const words = text.rules

interface People {
  readonly carers: readonly Option<string>[]
  nameOf(account: string): string
}

async function findPeople(
  { client, at }: HospitalAccount,
  named: readonly string[],
): Promise<People> {
  const carers = await listCarers(client, at)
  const accounts = [...carers, ...named].map((account) => fromHex(account))
  const directories = accounts.length === 0 ? [] : await getDirectories(client, { accounts })
  const names = new Map(
    directories.flatMap(({ name: place, staff }) =>
      staff.map(({ account, name }) => [toHex(account), `${name} (${place})`]),
    ),
  )
  const nameOf = (account: string): string => names.get(account) ?? words.someone
  return { carers: carers.map((value) => ({ value, label: nameOf(value) })), nameOf }
}

export function Rules(
  props: HospitalAccount & Pick<DeviceList, 'rules'> & { readonly onChange: () => void },
): JSX.Element {
  const { client, at, rules, onChange } = props
  const named = rules.map(({ carer }) => carer)
  const people = useLoad(() => findPeople(props, named), [])
  const change = useChange()
  const [done, setDone] = useState('')
  const [isAdding, setAdding] = useState(false)
  const act = (message: string, work: () => Promise<unknown>): Promise<void> => {
    setDone(message)
    setAdding(false)
    return change.run(work).then(onChange)
  }
  return (
    <Card title={words.title} lead={words.lead}>
      <ChangeStatus change={change}>{done}</ChangeStatus>
      <Loaded load={people}>
        {({ carers, nameOf }) => (
          <>
            {rules.length > 0 && (
              <List>
                {rules.map((rule) => {
                  const { id, measure, carer, hasConsent } = rule
                  const title = `${measures[measure][0]} ${limitText(measure, rule)}`
                  const detail = (hasConsent ? words.tells : words.noConsent)(nameOf(carer))
                  const remove = (): Promise<void> =>
                    act(words.removed, () => removeAlertRule(client, at, id))
                  const tone = hasConsent ? undefined : 'warning'
                  return (
                    <Row key={id} icon="pulse" tone={tone} title={title} detail={detail}>
                      <div class="actions">
                        <Button label={words.removeNamed(title)} onClick={remove}>
                          {words.remove}
                        </Button>
                      </div>
                    </Row>
                  )
                })}
              </List>
            )}
            <p class="muted">{carers.length === 0 ? words.noCarers : words.warning}</p>
            {carers.length > 0 && (
              <div class="actions">
                <Button icon="plus" onClick={() => setAdding(true)}>
                  {words.open}
                </Button>
              </div>
            )}
            {isAdding && (
              <AddRule
                {...{ client, at, carers }}
                onClose={() => setAdding(false)}
                onDone={() => act(words.saved, async () => {})}
              />
            )}
          </>
        )}
      </Loaded>
    </Card>
  )
}

const MEASURE_OPTIONS = (Object.keys(measures) as Measure[]).map((value) => ({
  value,
  label: measures[value][0],
}))
const SIDES = (['above', 'below'] as const).map((value) => ({ value, label: words[value] }))

function AddRule(
  props: HospitalAccount & Pick<People, 'carers'> & Record<'onClose' | 'onDone', () => unknown>,
): JSX.Element {
  const { client, at, carers, onClose, onDone } = props
  const [measure, setMeasure] = useState<Measure>('heart-rate')
  const [side, setSide] = useState<'above' | 'below'>('above')
  const [typed, setTyped] = useState('')
  const [carer, setCarer] = useState(carers[0]!.value)
  async function save(): Promise<void> {
    const { min, max } = MEASURES[measure]
    const value = parseNumber(typed)
    if (!(value >= min && value <= max))
      throw new UserError(words.badValue(formatNumber(min), formatNumber(max)))
    await setAlertRule(client, at, { measure, carer, [side]: value })
    onDone()
  }
  return (
    <FormDialog title={words.open} submit={words.submit} save={save} onClose={onClose}>
      <Select
        label={words.measure}
        options={MEASURE_OPTIONS}
        value={measure}
        onChange={setMeasure}
      />
      <Choice label={words.side} options={SIDES} value={side} onChange={setSide} />
      <Field label={words.value(measures[measure][1])} value={typed} onInput={setTyped} required />
      <Select label={words.carer} options={carers} value={carer} onChange={setCarer} />
    </FormDialog>
  )
}
