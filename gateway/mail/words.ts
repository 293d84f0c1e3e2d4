/** The text of every message. Only the portal's address and a confirmation code are filled in. */
import { MAIL_LANGUAGES, type MailLanguage } from '../../client/portal/mail-terms.ts'

type Wording = readonly [subject: string, body: string]

const EN_OWN = {
  emergency: ['Your records were opened in an emergency', 'The portal shows who opened them.'],
  emergencyExtended: [
    'More of your records were opened in an emergency',
    'The portal shows who opened them.',
  ],
  readingAsked: [
    'Your contacts ask to read your records',
    'If you do not want this, stop it in the portal now. Otherwise it can go ahead without you.',
  ],
  recoveryAsked: [
    'Someone asks to recover your account',
    'If this is not you, stop it in the portal now, or call your hospital. Otherwise it can go ahead without you.',
  ],
  recoveryApproved: [
    'Your account will soon move to a new device',
    'The request was approved, and goes ahead after a wait. If it is not yours, stop it in the portal now, or call your hospital.',
  ],
  handoverAsked: [
    'Someone asks to take over your account',
    'If this is not you, stop it in the portal now, or call your hospital.',
  ],
  representativeAsked: [
    'Someone asks to act for you',
    'If you do not want this, stop it in the portal now. Otherwise it can go ahead without you.',
  ],
  newRepresentative: [
    'You have a new representative',
    'This person can act for you. The portal shows who it is, and lets you end it.',
  ],
  representativeLimited: [
    'A representative of yours can now see less',
    'The portal shows who acts for you.',
  ],
  representativeEnded: [
    'A representative no longer acts for you',
    'The portal shows who acts for you.',
  ],
  requestStopped: [
    'A request about your account was stopped',
    'If you wanted it to go ahead, call your hospital.',
  ],
  accessAsked: [
    'Someone asks for access to your records',
    'Asking gives no access. You can answer in the portal.',
  ],
  recovered: [
    'Your account was moved to a new device',
    'Your earlier devices no longer work. If this was not you, call your hospital now.',
  ],
  newDevice: [
    'Your account was opened on a new device',
    'If this was not you, shut that device out under Account in the portal, or call your hospital.',
  ],
  devicesShutOut: [
    'Devices were shut out of your account',
    'If this was not you, call your hospital now.',
  ],
  addressChanged: [
    'Your e-mail address was changed',
    'Messages now go to another address. If this was not you, someone else may be using your account. Call your hospital now.',
  ],
  addressRemoved: [
    'Your e-mail address was removed',
    'Messages no longer go to this address. If you did not expect this, someone else may be using your account. Call your hospital now.',
  ],
  code: [
    'Confirm your e-mail address',
    'Enter this code under Account in the portal, within an hour. Give it to nobody. If you did not ask for it, you need not do anything.',
  ],
} as const satisfies Record<string, Wording>

const EN_WARD = {
  wardEmergency: [
    'The records of someone you help were opened in an emergency',
    'The portal shows whose they are.',
  ],
  wardReadingAsked: [
    'Contacts ask to read the records of someone you help',
    'The request may be waiting for your answer in the portal.',
  ],
  wardRecoveryAsked: [
    'There is a request to recover the account of someone you help',
    'It may be waiting for your approval. Speak to that person first, and then answer in the portal.',
  ],
  wardRecoveryApproved: [
    'The account of someone you help will soon move to a new device',
    'The request was approved, and goes ahead after a wait. If that person did not ask for it, call their hospital now.',
  ],
  wardHandoverAsked: [
    'There is a request to hand an account over to someone you help',
    'After that, nobody else acts for that person. If they did not ask for it, call their hospital now.',
  ],
  wardRepresentativeAsked: [
    'There is a request to act for someone you help',
    'Look at it in the portal now. It can go ahead without you.',
  ],
  wardNewRepresentative: [
    'Someone you help has a new representative',
    'The portal shows whom you help.',
  ],
  wardAppointed: ['You can now act for someone', 'The portal shows for whom.'],
  wardLimited: [
    'You can now see less of someone you act for',
    'That person’s hospital has limited your access.',
  ],
  wardAccessAsked: [
    'There is a request for access to the records of someone you act for',
    'Asking gives no access. You can answer in the portal.',
  ],
  wardRecovered: [
    'The account of someone you help was moved to a new device',
    'If that person did not expect this, call their hospital now.',
  ],
  wardEnded: [
    'You no longer act for someone',
    'If you did not expect this, ask that person or their hospital.',
  ],
} as const satisfies Record<string, Wording>

/** For a contact or a representative. */
export type WardMessageKind = keyof typeof EN_WARD
export type MessageKind = keyof typeof EN_OWN | WardMessageKind

const ES: Record<MessageKind, Wording> = {
  emergency: ['Sus registros se abrieron en una emergencia', 'El portal muestra quién los abrió.'],
  emergencyExtended: [
    'Se abrieron más registros suyos en una emergencia',
    'El portal muestra quién los abrió.',
  ],
  readingAsked: [
    'Sus contactos piden leer sus registros',
    'Si no lo desea, deténgalo ahora en el portal. Si no lo detiene, puede seguir adelante sin usted.',
  ],
  recoveryAsked: [
    'Alguien pide recuperar su cuenta',
    'Si no es usted, deténgalo ahora en el portal o llame a su hospital. Si no lo detiene, puede seguir adelante sin usted.',
  ],
  recoveryApproved: [
    'Su cuenta pasará pronto a un dispositivo nuevo',
    'La solicitud se aprobó y seguirá adelante tras una espera. Si no es suya, deténgala ahora en el portal o llame a su hospital.',
  ],
  handoverAsked: [
    'Alguien pide asumir su cuenta',
    'Si no es usted, deténgalo ahora en el portal o llame a su hospital.',
  ],
  representativeAsked: [
    'Alguien pide actuar en su nombre',
    'Si no lo desea, deténgalo ahora en el portal. Si no lo detiene, puede seguir adelante sin usted.',
  ],
  newRepresentative: [
    'Tiene un nuevo representante',
    'Esta persona puede actuar en su nombre. En el portal puede ver quién es y quitarla.',
  ],
  representativeLimited: [
    'Un representante suyo ahora puede ver menos',
    'El portal muestra quién actúa en su nombre.',
  ],
  representativeEnded: [
    'Un representante ya no actúa en su nombre',
    'El portal muestra quién actúa en su nombre.',
  ],
  requestStopped: [
    'Se detuvo una solicitud sobre su cuenta',
    'Si quería que siguiera adelante, llame a su hospital.',
  ],
  accessAsked: [
    'Alguien pide acceso a sus registros',
    'Pedirlo no le da acceso. Puede responder en el portal.',
  ],
  recovered: [
    'Su cuenta pasó a un dispositivo nuevo',
    'Sus dispositivos anteriores ya no funcionan. Si no fue usted, llame ahora a su hospital.',
  ],
  newDevice: [
    'Su cuenta se abrió en un dispositivo nuevo',
    'Si no fue usted, quite el acceso a ese dispositivo en la sección Cuenta del portal o llame a su hospital.',
  ],
  devicesShutOut: [
    'Se quitó el acceso a dispositivos de su cuenta',
    'Si no fue usted, llame ahora a su hospital.',
  ],
  addressChanged: [
    'Se cambió su dirección de correo',
    'Los avisos van ahora a otra dirección. Si no fue usted, puede que otra persona esté usando su cuenta. Llame ahora a su hospital.',
  ],
  addressRemoved: [
    'Se quitó su dirección de correo',
    'Los avisos ya no llegan a esta dirección. Si no lo esperaba, puede que otra persona esté usando su cuenta. Llame ahora a su hospital.',
  ],
  code: [
    'Confirme su dirección de correo',
    'Escriba este código en la sección Cuenta del portal antes de una hora. No se lo dé a nadie. Si no lo pidió, no tiene que hacer nada.',
  ],
  wardEmergency: [
    'Los registros de alguien a quien ayuda se abrieron en una emergencia',
    'El portal muestra de quién son.',
  ],
  wardReadingAsked: [
    'Los contactos de alguien a quien ayuda piden leer sus registros',
    'Puede que la solicitud espere su respuesta en el portal.',
  ],
  wardRecoveryAsked: [
    'Hay una solicitud para recuperar la cuenta de alguien a quien ayuda',
    'Puede que espere su aprobación. Hable primero con esa persona y después responda en el portal.',
  ],
  wardRecoveryApproved: [
    'La cuenta de alguien a quien ayuda pasará pronto a un dispositivo nuevo',
    'La solicitud se aprobó y seguirá adelante tras una espera. Si esa persona no la hizo, llame ahora a su hospital.',
  ],
  wardHandoverAsked: [
    'Hay una solicitud para que alguien a quien ayuda asuma su propia cuenta',
    'Después, nadie más actuará en nombre de esa persona. Si ella no lo pidió, llame ahora al hospital.',
  ],
  wardRepresentativeAsked: [
    'Hay una solicitud para representar a alguien a quien ayuda',
    'Revísela ahora en el portal. Puede seguir adelante sin usted.',
  ],
  wardNewRepresentative: [
    'Alguien a quien ayuda tiene un nuevo representante',
    'El portal muestra a quién ayuda usted.',
  ],
  wardAppointed: ['Ya puede actuar en nombre de una persona', 'El portal muestra de quién.'],
  wardLimited: [
    'Ahora puede ver menos de alguien a quien representa',
    'El hospital de esa persona limitó su acceso.',
  ],
  wardAccessAsked: [
    'Hay una solicitud de acceso a los registros de alguien a quien representa',
    'Pedirlo no da acceso. Puede responder en el portal.',
  ],
  wardRecovered: [
    'La cuenta de alguien a quien ayuda pasó a un dispositivo nuevo',
    'Si esa persona no lo esperaba, llame ahora a su hospital.',
  ],
  wardEnded: [
    'Ya no actúa en nombre de una persona',
    'Si no lo esperaba, pregunte a esa persona o a su hospital.',
  ],
}

const WORDS: Record<MailLanguage, Record<MessageKind, Wording>> = {
  en: { ...EN_OWN, ...EN_WARD },
  es: ES,
}

/** A thief can set the language before he causes an address's last message. */
const IN_ALL_LANGUAGES: readonly MessageKind[] = ['addressChanged', 'addressRemoved']

export function composeMessage(
  { kind, code }: { readonly kind: MessageKind; readonly code?: string },
  language: MailLanguage,
  portalUrl: string,
): { readonly subject: string; readonly text: string } {
  const languages = new Set([language, ...(IN_ALL_LANGUAGES.includes(kind) ? MAIL_LANGUAGES : [])])
  const wordings = [...languages].map((each) => WORDS[each][kind])
  const subject = wordings.map(([title]) => title).join(' / ')
  const sentences = wordings.flatMap(([title, body]) => [`${title}.`, body])
  const paragraphs = [...sentences, code, portalUrl].filter((each) => each !== undefined)
  return { subject, text: `${paragraphs.join('\n\n')}\n` }
}
