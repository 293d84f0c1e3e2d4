/** The HL7 v2 messages that give City Hospital's records office a duplicate and a held message. */
import type { GatewayConfig } from '../../gateway/config/config.ts'
import { startGateway } from '../../gateway/gateway.ts'
import { senderGrant } from '../../gateway/mllp/listener.ts'
import { receive } from '../../gateway/mllp/receive.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { dayText } from '../support/usage.ts'

/** In a member's folder, the messages that its gateway has yet to receive. */
export const UNSENT_FEED = 'sample-feed.hl7'

/** Rosa is registered twice, and the laboratory mistypes her year of birth. */
export function sampleFeed(nowMs: number): string {
  const at = `${dayText(nowMs - DAY_MS).replaceAll('-', '')}0900+0000`
  const header = (sender: string, type: string, id: number): string =>
    `MSH|^~\\&|${sender}|City Hospital|||${at}||${type}|${id}|P|2.5.1`
  const rosa = (number: string, given: string, born = '19710419'): string =>
    `PID|1||${number}^^^City^MR||Duarte^${given}||${born}|F|||8 Mill Lane^^Ashford||555-0142`
  return [
    'BHS|^~\\&',
    header('Admissions', 'ADT^A28', 7001),
    rosa('MRN-7316', 'Rosa^Maria'),
    header('Admissions', 'ADT^A28', 7002),
    rosa('MRN-7482', 'Rosa'),
    header('Laboratory', 'ORU^R01', 7003),
    rosa('MRN-7316', 'Rosa^Maria', '19170419'),
    `OBR|1||L-7003|2823-3^Potassium^LN|||${at}${'|'.repeat(18)}F`,
    'OBX|1|NM|2823-3^Potassium^LN||4.2|mmol/L|3.5-5.1||||F',
    'BTS|3',
  ].join('\r')
}

/**
 * Only MLLP holds a message in doubt, and a sample network opens no such port. So the gateway runs
 * in this process for a moment, without listeners, and gets the batch as one frame. Safe to repeat.
 */
export async function deliverFeed(
  batch: string,
  { portal: _portal, fhir: _fhir, mllp: _mllp, mail: _mail, ...config }: GatewayConfig,
  passphrase: string,
): Promise<void> {
  const grant = senderGrant(config, { client: 'development' })
  const { context, stop } = await startGateway(config, {
    passphrase,
    logger: silentLogger,
    addOns: [],
  })
  const frame = { bytes: utf8Bytes(batch), isTooLarge: false }
  try {
    for await (const bytes of receive(context, grant, frame)) {
      const answer = new TextDecoder().decode(bytes)
      if (answer.includes('\rMSA|AA|')) continue
      // The gateway answers `AR` to a passing failure, and `AE` to a fault of the message.
      const retryable = answer.includes('\rMSA|AR|')
      const message = 'the gateway refused a sample message'
      throw new SteleError({ code: 'CHILD_FAILED', message, details: { answer }, retryable })
    }
  } finally {
    await stop()
  }
}
