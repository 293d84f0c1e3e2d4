/** Adds a client of the FHIR API, or changes one. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { attributeValues, newClientSecret, parseClientKeys, saveFhirClient } from 'stele/portal'
import type { FhirClient, FhirClientSettings, Role } from 'stele/portal'
import { text } from '../text/staff/clients-staff.ts'
import { roleName } from '../text/common.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Check, Choice, Field, Form, Select } from '../ui/form.tsx'
import { explainWith, useStaff } from './use-staff.ts'
import { RoleNote } from './role-note.tsx'

type Method = keyof typeof text.methods

const wordsOf = (typed: string): string[] => typed.match(/\S+/g) ?? []

function typedOf(settings: Partial<FhirClientSettings> = {}): typeof text.hints {
  const { id = '', name = '', scopes = '', keys = '', launchUrl = '' } = settings
  return {
    id,
    name,
    scopes,
    launchUrl,
    keys: typeof keys === 'string' ? keys : JSON.stringify(keys),
    redirectUris: settings.redirectUris?.join('\n') ?? '',
    origins: settings.origins?.join('\n') ?? '',
  }
}

export function ClientForm(props: {
  readonly before?: FhirClient
  readonly onSaved: (secret: string | undefined) => void
}): JSX.Element {
  const { settings: before, revision = 0 } = props.before ?? {}
  const { client, at } = useStaff()
  const saving = useChange()
  const [typed, setTyped] = useState(typedOf(before))
  const [role, setRole] = useState(before?.role)
  const [mayWrite, setMayWrite] = useState(before?.mayWrite === true)
  const [method, setMethod] = useState<Method>(
    before?.secretDigest ? 'kept' : before && !before.keys ? 'none' : 'keys',
  )
  // It stays the same if the answer is lost and the form is sent again.
  const [fresh] = useState(newClientSecret)

  async function save(): Promise<void> {
    const digests: Partial<Record<Method, string | undefined>> = {
      kept: before?.secretDigest,
      secret: fresh.secretDigest,
    }
    const settings = {
      ...before,
      id: typed.id.trim(),
      name: typed.name.trim(),
      scopes: wordsOf(typed.scopes).join(' '),
      role,
      mayWrite: mayWrite || undefined,
      keys: method === 'keys' ? parseClientKeys(typed.keys) : undefined,
      secretDigest: digests[method],
      redirectUris: wordsOf(typed.redirectUris),
      launchUrl: typed.launchUrl.trim() || undefined,
      origins: wordsOf(typed.origins),
    }
    await saveFhirClient(client, at, { settings, revision })
    props.onSaved(method === 'secret' ? fresh.secret : undefined)
  }
  const field = (name: keyof typeof typed, type: 'text' | 'multiline', required = false) => (
    <Field
      label={text.fields[name]}
      hint={text.hints[name]}
      type={type}
      required={required}
      value={typed[name]}
      onInput={(value) => setTyped((old) => ({ ...old, [name]: value }))}
    />
  )
  const methods = (Object.keys(text.methods) as Method[])
    .filter((value) => value !== 'kept' || before?.secretDigest)
    .map((value) => ({ value, label: text.methods[value] }))
  const roles = [undefined, ...(Object.keys(attributeValues('role')!) as Role[])].map((value) => ({
    value,
    label: value ? roleName(value) : text.noRole,
  }))
  return (
    <Form onSubmit={() => saving.run(() => save().catch(explainWith(text.refused)))}>
      {before === undefined && field('id', 'text', true)}
      {field('name', 'text', true)}
      {field('scopes', 'multiline', true)}
      <Choice label={text.method} options={methods} value={method} onChange={setMethod} />
      {method === 'keys' && field('keys', 'multiline', true)}
      <Select<Role | undefined>
        label={text.fields.role}
        options={roles}
        value={role}
        onChange={setRole}
      />
      {role && <RoleNote role={role} />}
      {field('redirectUris', 'multiline')}
      {field('launchUrl', 'text')}
      {field('origins', 'multiline')}
      <Check label={text.fields.mayWrite} checked={mayWrite} onChange={setMayWrite} />
      <ChangeStatus change={saving} />
      <Button kind="primary" submit busy={saving.isPending}>
        {text.save}
      </Button>
    </Form>
  )
}
