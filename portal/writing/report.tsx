/** The button and dialog with which a patient reports a wrong record to its hospital. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { toHex } from 'stele'
import {
  errorCode,
  REPORT_LIMITS as LIMITS,
  REPORT_REASONS,
  reportRecord,
  type NewReport,
} from 'stele/portal'
import { dateWords, joined, type Item } from 'stele/summary'
import { useNetwork, useSession } from '../app/session.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/writing.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Check, Choice, Field, Form } from '../ui/form.tsx'
import { explain } from './drafts.ts'

export function ReportMistake({ item }: { readonly item: Item }): JSX.Element | null {
  const { subject, record, source, descriptor } = item.resource
  const at = useNetwork().institution(source.member)
  const sending = useChange()
  const accounts = useSession().patientAccounts.filter(({ member }) => member === source.member)
  const [isOpen, setOpen] = useState(false)
  const [report, setReport] = useState<NewReport>(() => ({
    id: crypto.randomUUID(),
    subject: toHex(subject),
    record: toHex(record),
    about: joined([item.type, item.title, dateWords(item.date)], ' · ').slice(0, LIMITS.aboutMax),
    reason: 'incorrect',
    message: '',
    isPrivate: false,
  }))
  // She can erase what she added herself.
  if (accounts.length === 0 || descriptor.writerAccount === report.subject) return null
  const change = (part: Partial<NewReport>): void => setReport({ ...report, ...part })
  async function send(): Promise<void> {
    // The record may be in an account that was merged with any one of hers.
    const holder = accounts.find(({ account }) => toHex(account.id) === report.subject)
    for (const own of holder ? [holder] : accounts) {
      try {
        return await reportRecord(own.client, at, report)
      } catch (error) {
        if (holder || own === accounts.at(-1) || errorCode(error) !== 'GATEWAY_NOT_FOUND')
          explain(error)
      }
    }
  }
  const isSent = sending.state === 'final'
  const reasons = REPORT_REASONS.map((value) => ({ value, label: text.reasons[value] }))
  return (
    <>
      <Button icon="alert" onClick={() => setOpen(true)}>
        {text.report}
      </Button>
      {isOpen && (
        <Dialog title={text.report} onClose={() => setOpen(false)}>
          <Form onSubmit={() => sending.run(send)}>
            {!isSent && (
              <>
                <p>{text.reportLead(at.name)}</p>
                <Field
                  label={text.about}
                  maxLength={LIMITS.aboutMax}
                  value={report.about}
                  onInput={(about) => change({ about })}
                />
                <Choice
                  label={text.reason}
                  options={reasons}
                  value={report.reason}
                  onChange={(reason) => change({ reason })}
                />
                <Field
                  label={text.message}
                  type="multiline"
                  maxLength={LIMITS.messageMax}
                  value={report.message}
                  onInput={(message) => change({ message })}
                />
                <Check
                  label={text.keepPrivate}
                  hint={text.keepPrivateHint}
                  checked={report.isPrivate}
                  onChange={(isPrivate) => change({ isPrivate })}
                />
              </>
            )}
            <ChangeStatus change={sending}>{text.sent}</ChangeStatus>
            <div class="actions">
              {isSent ? (
                <Button to="/corrections">{text.seeReports}</Button>
              ) : (
                <Button kind="primary" submit busy={sending.isPending}>
                  {text.send}
                </Button>
              )}
              <Button onClick={() => setOpen(false)}>{common.close}</Button>
            </div>
          </Form>
        </Dialog>
      )}
    </>
  )
}
