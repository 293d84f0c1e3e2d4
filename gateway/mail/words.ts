/**
 * The text of every message. Only the portal's address, a confirmation code, a time and the name of
 * a successor are filled in.
 */
import { MAIL_LANGUAGES, type MailLanguage } from '../../client/portal/mail-terms.ts'

interface Wording {
  readonly subject: string
  readonly body: string
}

const EN_OWN = {
  emergency: {
    subject: 'Your records were opened in an emergency',
    body: 'The portal shows who opened them.',
  },
  emergencyExtended: {
    subject: 'More of your records were opened in an emergency',
    body: 'The portal shows who opened them.',
  },
  readingAsked: {
    subject: 'Your contacts ask to read your records',
    body: 'If you do not want this, stop it in the portal now. Otherwise it can go ahead without you.',
  },
  recoveryAsked: {
    subject: 'Someone asks to recover your account',
    body: 'If this is not you, stop it in the portal now, or call your hospital. Otherwise it can go ahead without you.',
  },
  recoveryApproved: {
    subject: 'Your account will soon move to a new device',
    body: 'The request was approved, and goes ahead after a wait. If it is not yours, stop it in the portal now, or call your hospital.',
  },
  overruleBegan: {
    subject: 'Your locked account will move to a new device',
    body:
      'Your hospital has given its special approval, so this cannot be stopped from your account. It goes ahead after at least 30 days. ' +
      'If you did not ask for it, call your hospital now, or ask an emergency contact to stop it.',
  },
  overruleEnding: {
    subject: 'Last reminder: your locked account will soon move to a new device',
    body: 'The wait is nearly over. If you did not ask for this, call your hospital now, or ask an emergency contact to stop it.',
  },
  handoverAsked: {
    subject: 'Someone asks to take over your account',
    body: 'If this is not you, stop it in the portal now, or call your hospital.',
  },
  representativeAsked: {
    subject: 'Someone asks to act for you',
    body: 'If you do not want this, stop it in the portal now. Otherwise it can go ahead without you.',
  },
  newRepresentative: {
    subject: 'You have a new representative',
    body: 'This person can act for you. The portal shows who it is, and lets you end it.',
  },
  representativeLimited: {
    subject: 'A representative of yours has limited access',
    body: 'The portal shows who acts for you.',
  },
  representativeEnding: {
    subject: 'A representative will soon stop acting for you',
    body: 'This person was appointed while you were under 18. If you still need them, ask your hospital.',
  },
  representativeEnded: {
    subject: 'A representative no longer acts for you',
    body: 'The portal shows who acts for you.',
  },
  requestStopped: {
    subject: 'A request about your account was stopped',
    body: 'If you wanted it to go ahead, call your hospital.',
  },
  accessAsked: {
    subject: 'Someone asks for access to your records',
    body: 'Asking gives no access. You can answer in the portal.',
  },
  recovered: {
    subject: 'Your account was moved to a new device',
    body: 'Your earlier devices can no longer open it. The portal says where they may still work. If this was not you, call your hospital now.',
  },
  accountLocked: {
    subject: 'A hospital has locked your account',
    body:
      'No device can read with it there now. If you did not ask for this, call the hospital, which can tell you who locked it. ' +
      'If you are a patient there, Activity in the portal names that person once you are back in.',
  },
  accountUnlocked: {
    subject: 'A hospital has unlocked your account',
    body:
      'Every device that holds it works there again. If one of them is still missing, call the hospital now. ' +
      'If you are a patient there, Activity in the portal shows who unlocked it.',
  },
  helperLocked: {
    subject: 'Someone who helps you is locked out',
    body: 'Their phone may be lost. The portal shows who it is. Speak to them, and confirm them again there if they have a new phone.',
  },
  newDevice: {
    subject: 'Your account was opened on a new device',
    body: 'If this was not you, shut that device out under Account in the portal, or call your hospital.',
  },
  devicesShutOut: {
    subject: 'Devices were shut out of your account',
    body: 'If this was not you, call your hospital now.',
  },
  news: {
    subject: 'There is something new in the portal',
    body: 'It is for you, or for someone you act for. Sign in to see it. You can turn these messages off under Account.',
  },
  newKeeper: {
    subject: 'Another hospital now keeps your account',
    body:
      'Your hospital has left the network. The hospital named below now keeps your account and its records. ' +
      'Sign in at its portal with the recovery code that you already have. Then make any links and connect any apps again. ' +
      'Never send your code to anyone.',
  },
  addressChanged: {
    subject: 'Your e-mail address was changed',
    body: 'Messages now go to another address. If this was not you, someone else may be using your account. Call your hospital now.',
  },
  addressRemoved: {
    subject: 'Your e-mail address was removed',
    body:
      'Messages no longer go to this address. If you did not expect this, someone else may be using your account. ' +
      'Call your hospital now.',
  },
  code: {
    subject: 'Confirm your e-mail address',
    body:
      'Enter this code under Account in the portal, within an hour. Give it to nobody. ' +
      'If you did not ask for it, you need not do anything.',
  },
} as const satisfies Record<string, Wording>

const EN_WARD = {
  wardEmergency: {
    subject: 'The records of someone you help were opened in an emergency',
    body: 'The portal shows whose they are.',
  },
  wardReadingAsked: {
    subject: 'Contacts ask to read the records of someone you help',
    body: 'The request may be waiting for your answer in the portal.',
  },
  wardRecoveryAsked: {
    subject: 'There is a request to recover the account of someone you help',
    body: 'It may be waiting for your approval. Speak to that person first, and then answer in the portal.',
  },
  wardRecoveryApproved: {
    subject: 'The account of someone you help will soon move to a new device',
    body: 'The request was approved, and goes ahead after a wait. If that person did not ask for it, call their hospital now.',
  },
  wardOverruled: {
    subject: 'The locked account of someone you help will move to a new device',
    body: 'That person cannot stop it, but you can. Speak to them now. If they did not ask for it, stop it in the portal.',
  },
  wardHandoverAsked: {
    subject: 'There is a request to hand an account over to someone you help',
    body: 'After that, nobody else acts for that person. If they did not ask for it, call their hospital now.',
  },
  wardRepresentativeAsked: {
    subject: 'There is a request to act for someone you help',
    body: 'Look at it in the portal now. It can go ahead without you.',
  },
  wardNewRepresentative: {
    subject: 'Someone you help has a new representative',
    body: 'The portal shows whom you help.',
  },
  wardAppointed: { subject: 'You can now act for someone', body: 'The portal shows for whom.' },
  wardEnding: {
    subject: 'You will soon stop acting for someone',
    body: 'Your appointment ends in 60 days. The portal shows for whom, and when. If that person still needs you, ask their hospital now.',
  },
  wardLimited: {
    subject: 'You can now see less of someone you act for',
    body: 'That person’s hospital has limited your access.',
  },
  wardAccessAsked: {
    subject: 'There is a request for access to the records of someone you act for',
    body: 'Asking gives no access. You can answer in the portal.',
  },
  wardRecovered: {
    subject: 'The account of someone you help was moved to a new device',
    body: 'If that person did not expect this, call their hospital now.',
  },
  wardEnded: {
    subject: 'You no longer act for someone',
    body: 'If you did not expect this, ask that person or their hospital.',
  },
} as const satisfies Record<string, Wording>

/** The messages to a contact or a representative about the patient whom they help. */
export type WardMessageKind = keyof typeof EN_WARD
export type MessageKind = keyof typeof EN_OWN | WardMessageKind

const ES: Record<MessageKind, Wording> = {
  news: {
    subject: 'Hay algo nuevo en el portal',
    body: 'Es para usted o para alguien a quien representa. Entre para verlo. Puede desactivar estos avisos en Cuenta.',
  },
  emergency: {
    subject: 'Sus registros se abrieron en una emergencia',
    body: 'El portal muestra quién los abrió.',
  },
  emergencyExtended: {
    subject: 'Se abrieron más registros suyos en una emergencia',
    body: 'El portal muestra quién los abrió.',
  },
  readingAsked: {
    subject: 'Sus contactos piden leer sus registros',
    body: 'Si no lo desea, deténgalo ahora en el portal. Si no lo detiene, puede seguir adelante sin usted.',
  },
  recoveryAsked: {
    subject: 'Alguien pide recuperar su cuenta',
    body: 'Si no es usted, deténgalo ahora en el portal o llame a su hospital. Si no lo detiene, puede seguir adelante sin usted.',
  },
  recoveryApproved: {
    subject: 'Su cuenta pasará pronto a un dispositivo nuevo',
    body: 'La solicitud se aprobó y seguirá adelante tras una espera. Si no es suya, deténgala ahora en el portal o llame a su hospital.',
  },
  overruleBegan: {
    subject: 'Su cuenta bloqueada pasará a un dispositivo nuevo',
    body:
      'Su hospital dio su aprobación especial, así que esto no se puede detener desde su cuenta. Seguirá adelante tras 30 días como mínimo. ' +
      'Si usted no lo pidió, llame ahora a su hospital o pida a un contacto de emergencia que lo detenga.',
  },
  overruleEnding: {
    subject: 'Último aviso: su cuenta bloqueada pasará pronto a un dispositivo nuevo',
    body: 'La espera está por terminar. Si usted no lo pidió, llame ahora a su hospital o pida a un contacto de emergencia que lo detenga.',
  },
  handoverAsked: {
    subject: 'Alguien pide asumir su cuenta',
    body: 'Si no es usted, deténgalo ahora en el portal o llame a su hospital.',
  },
  representativeAsked: {
    subject: 'Alguien pide actuar en su nombre',
    body: 'Si no lo desea, deténgalo ahora en el portal. Si no lo detiene, puede seguir adelante sin usted.',
  },
  newRepresentative: {
    subject: 'Tiene un nuevo representante',
    body: 'Esta persona puede actuar en su nombre. En el portal puede ver quién es y quitarla.',
  },
  representativeLimited: {
    subject: 'Un representante suyo tiene acceso limitado',
    body: 'El portal muestra quién actúa en su nombre.',
  },
  representativeEnding: {
    subject: 'Un representante pronto dejará de actuar en su nombre',
    body: 'Esta persona fue nombrada cuando usted era menor de 18 años. Si aún la necesita, hable con su hospital.',
  },
  representativeEnded: {
    subject: 'Un representante ya no actúa en su nombre',
    body: 'El portal muestra quién actúa en su nombre.',
  },
  requestStopped: {
    subject: 'Se detuvo una solicitud sobre su cuenta',
    body: 'Si quería que siguiera adelante, llame a su hospital.',
  },
  accessAsked: {
    subject: 'Alguien pide acceso a sus registros',
    body: 'Pedirlo no le da acceso. Puede responder en el portal.',
  },
  recovered: {
    subject: 'Su cuenta pasó a un dispositivo nuevo',
    body:
      'Sus dispositivos anteriores ya no pueden abrirla. El portal indica dónde pueden seguir funcionando. ' +
      'Si no fue usted, llame ahora a su hospital.',
  },
  accountLocked: {
    subject: 'Un hospital bloqueó su cuenta',
    body:
      'Ningún dispositivo puede leer con ella allí. Si no lo pidió, llame al hospital, que puede decirle quién la bloqueó. ' +
      'Si es paciente allí, la sección Actividad del portal mostrará a esa persona cuando vuelva a entrar.',
  },
  accountUnlocked: {
    subject: 'Un hospital desbloqueó su cuenta',
    body:
      'Todos los dispositivos que la tienen vuelven a funcionar allí. Si aún le falta alguno, llame ahora al hospital. ' +
      'Si es paciente allí, la sección Actividad del portal muestra quién la desbloqueó.',
  },
  helperLocked: {
    subject: 'Alguien que le ayuda tiene la cuenta bloqueada',
    body: 'Puede que haya perdido su teléfono. El portal muestra quién es. Hable con esa persona y, si tiene un teléfono nuevo, confírmela allí otra vez.',
  },
  newDevice: {
    subject: 'Su cuenta se abrió en un dispositivo nuevo',
    body: 'Si no fue usted, quite el acceso a ese dispositivo en la sección Cuenta del portal o llame a su hospital.',
  },
  devicesShutOut: {
    subject: 'Se quitó el acceso a dispositivos de su cuenta',
    body: 'Si no fue usted, llame ahora a su hospital.',
  },
  newKeeper: {
    subject: 'Otro hospital guarda ahora su cuenta',
    body:
      'Su hospital dejó la red. El hospital indicado abajo guarda ahora su cuenta y sus registros. ' +
      'Entre en su portal con el código de recuperación que ya tiene. Después, vuelva a crear sus enlaces y a conectar sus aplicaciones. ' +
      'Nunca envíe su código a nadie.',
  },
  addressChanged: {
    subject: 'Se cambió su dirección de correo',
    body:
      'Los avisos van ahora a otra dirección. Si no fue usted, puede que otra persona esté usando su cuenta. ' +
      'Llame ahora a su hospital.',
  },
  addressRemoved: {
    subject: 'Se quitó su dirección de correo',
    body:
      'Los avisos ya no llegan a esta dirección. Si no lo esperaba, puede que otra persona esté usando su cuenta. ' +
      'Llame ahora a su hospital.',
  },
  code: {
    subject: 'Confirme su dirección de correo',
    body:
      'Escriba este código en la sección Cuenta del portal antes de una hora. No se lo dé a nadie. ' +
      'Si no lo pidió, no tiene que hacer nada.',
  },
  wardEmergency: {
    subject: 'Los registros de alguien a quien ayuda se abrieron en una emergencia',
    body: 'El portal muestra de quién son.',
  },
  wardReadingAsked: {
    subject: 'Los contactos de alguien a quien ayuda piden leer sus registros',
    body: 'Puede que la solicitud espere su respuesta en el portal.',
  },
  wardRecoveryAsked: {
    subject: 'Hay una solicitud para recuperar la cuenta de alguien a quien ayuda',
    body: 'Puede que espere su aprobación. Hable primero con esa persona y después responda en el portal.',
  },
  wardRecoveryApproved: {
    subject: 'La cuenta de alguien a quien ayuda pasará pronto a un dispositivo nuevo',
    body: 'La solicitud se aprobó y seguirá adelante tras una espera. Si esa persona no la hizo, llame ahora a su hospital.',
  },
  wardOverruled: {
    subject: 'La cuenta bloqueada de alguien a quien ayuda pasará a un dispositivo nuevo',
    body: 'Esa persona no puede detenerlo, pero usted sí. Hable ahora con ella. Si no lo pidió, deténgalo en el portal.',
  },
  wardHandoverAsked: {
    subject: 'Hay una solicitud para que alguien a quien ayuda asuma su propia cuenta',
    body: 'Después, nadie más actuará en nombre de esa persona. Si ella no lo pidió, llame ahora al hospital.',
  },
  wardRepresentativeAsked: {
    subject: 'Hay una solicitud para representar a alguien a quien ayuda',
    body: 'Revísela ahora en el portal. Puede seguir adelante sin usted.',
  },
  wardNewRepresentative: {
    subject: 'Alguien a quien ayuda tiene un nuevo representante',
    body: 'El portal muestra a quién ayuda usted.',
  },
  wardAppointed: {
    subject: 'Ya puede actuar en nombre de una persona',
    body: 'El portal muestra de quién.',
  },
  wardEnding: {
    subject: 'Pronto dejará de actuar en nombre de alguien',
    body: 'Su nombramiento termina en 60 días. El portal muestra de quién se trata y la fecha. Si esa persona aún le necesita, hable ya con su hospital.',
  },
  wardLimited: {
    subject: 'Ahora puede ver menos de alguien a quien representa',
    body: 'El hospital de esa persona limitó su acceso.',
  },
  wardAccessAsked: {
    subject: 'Hay una solicitud de acceso a los registros de alguien a quien representa',
    body: 'Pedirlo no da acceso. Puede responder en el portal.',
  },
  wardRecovered: {
    subject: 'La cuenta de alguien a quien ayuda pasó a un dispositivo nuevo',
    body: 'Si esa persona no lo esperaba, llame ahora a su hospital.',
  },
  wardEnded: {
    subject: 'Ya no actúa en nombre de una persona',
    body: 'Si no lo esperaba, pregunte a esa persona o a su hospital.',
  },
}

const WORDS: Record<MailLanguage, Record<MessageKind, Wording>> = {
  en: { ...EN_OWN, ...EN_WARD },
  es: ES,
}

/** These warnings also go to her former addresses, because a thief could change the address first. */
export const TO_FORMER_ADDRESSES: readonly MessageKind[] = ['overruleBegan', 'overruleEnding']

/** These warnings go out in every language, because a thief could change the language first. */
const IN_ALL_LANGUAGES: readonly MessageKind[] = [
  'addressChanged',
  'addressRemoved',
  ...TO_FORMER_ADDRESSES,
]

/** Follows the message about a break-glass that was declared during an outage. */
const DURING_OUTAGE: Record<MailLanguage, (day: string, time: string) => string> = {
  en: (day, time) =>
    `This message comes late, because the hospitals' network was down. The emergency began on ${day} at ${time} UTC.`,
  es: (day, time) =>
    `Este mensaje llega tarde porque la red de los hospitales no funcionaba. La emergencia comenzó el ${day} a las ${time} UTC.`,
}

function outageSentence(timeMs: number, language: MailLanguage): string {
  const day = new Date(timeMs).toLocaleDateString(language, { dateStyle: 'long', timeZone: 'UTC' })
  return DURING_OUTAGE[language](day, new Date(timeMs).toISOString().slice(11, 16))
}

export function composeMessage(
  {
    kind,
    code,
    keeper,
    outageAtMs,
  }: {
    readonly kind: MessageKind
    readonly code?: string
    readonly keeper?: string
    readonly outageAtMs?: number
  },
  language: MailLanguage,
  portalUrl: string,
): { readonly subject: string; readonly text: string } {
  const further = IN_ALL_LANGUAGES.includes(kind) ? MAIL_LANGUAGES : []
  const languages = new Set([language, ...further])
  const wordings = [...languages].map((each) => WORDS[each][kind])
  const subject = wordings.map((each) => each.subject).join(' / ')
  const sentences = wordings.flatMap((each) => [`${each.subject}.`, each.body])
  if (outageAtMs !== undefined) sentences.push(outageSentence(outageAtMs, language))
  const paragraphs = [...sentences, code, keeper, portalUrl].filter((each) => each !== undefined)
  return { subject, text: `${paragraphs.join('\n\n')}\n` }
}
