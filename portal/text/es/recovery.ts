import type * as en from '../recovery.ts'

export const text: typeof en.text = {
  title: 'Volver a entrar',
  lead: 'Puede cerrar esta página y volver desde este dispositivo. Su solicitud sigue su curso.',
  comeBack:
    'Abra esta página en este dispositivo cada dos o tres días hasta que recupere el acceso. Si no, su navegador puede borrar sus claves nuevas y tendría que empezar de nuevo.',
  showCode: 'Muestre este código al personal que le invitó.',
  needsApproval:
    'Ahora deben aprobarlo dos responsables de este hospital o sus contactos de emergencia. Léales este código. Si tiene contactos, pídales que abran su portal.',
  needsContacts:
    'Aquí solo pueden aprobarlo sus contactos de emergencia. Pídales que abran su portal y léales este código.',
  approvals: (given, needed) => `Aprobaciones hasta ahora: ${given} de ${needed}.`,
  unsent:
    'Aún no se envió. Saldrá cuando el personal compruebe su primer código y este hospital esté disponible.',
  sent: 'Enviada. Si es paciente allí, sus responsables o sus contactos le llamarán para pedirle este código. Si allí solo ayuda a alguien, se pide a sus responsables que bloqueen su teléfono anterior, y esta página no lo mostrará. Si nadie llama en unos días, pregunte en ese hospital.',
  waiting: (when) =>
    `Aprobada. Por su seguridad hay una espera. Su cuenta se abrirá sola: ${when}.`,
  completed:
    'Ya tiene acceso otra vez. Su teléfono y su código de recuperación anteriores ya no abren sus registros aquí.',
  old: {
    works:
      'Hasta que recupere el acceso, su teléfono anterior sigue funcionando aquí, también para las personas a quienes ayuda. Si otra persona puede tenerlo, pida ahora a este hospital que lo bloquee.',
    mayWork:
      'Su teléfono anterior sigue funcionando en este hospital, también para las personas a quienes ayuda allí, salvo que el personal lo haya bloqueado. Pregúnteles para asegurarse.',
    restored:
      'El personal dejó abierto un acceso a otros pacientes porque concluyó que es de otra persona con su mismo nombre. Si usted ayuda a alguien en este hospital, pida que comprueben que no está en su teléfono anterior. Los demás accesos a su nombre están cerrados, y lo que compartió con ellos se detuvo.',
    actsNoMore:
      'Su teléfono anterior ya no puede actuar por las personas a quienes ayuda aquí con su nombre. Lo que compartió por ellas se detuvo; compártalo de nuevo cuando vuelva a tener acceso.',
    stillActs:
      'Su teléfono anterior aún puede actuar por alguien en este hospital. Llame ahora al hospital y pida que también lo bloqueen.',
    unknown:
      'Este hospital no ha confirmado que su teléfono anterior ya no pueda actuar por otras personas. Si ayuda a alguien allí, llame al hospital.',
    elsewhere:
      'Su teléfono anterior sigue funcionando en cualquier hospital que no esté en esta página. Si alguien le agregó como ayudante con otro nombre, también puede seguir funcionando para esa persona; pídale que le quite.',
    mayActAt: (hospitals) =>
      `Puede que su teléfono anterior aún actúe por alguien a quien usted ayuda en ${hospitals}.`,
  },
  aHelper: 'alguien que le ayuda',
  history: {
    locked: (who) => `${who} bloqueó su cuenta.`,
    unlocked: (who) => `${who} desbloqueó su cuenta.`,
    helperLocked: (who, helper) => `${who} bloqueó la cuenta de ${helper}.`,
    helperUnlocked: (who, helper) => `${who} desbloqueó la cuenta de ${helper}.`,
  },
  replaced:
    'Este dispositivo ya no sirve en este hospital. Su cuenta pasó a otro dispositivo. Si no fue usted, llame ahora al hospital.',
  locked: 'Su cuenta sigue bloqueada por un robo. Pida a este hospital que la desbloquee.',
  stopped:
    'Esta solicitud se detuvo, por uno de sus contactos o desde su teléfono anterior. Pregunte a sus contactos. Si no fue ninguno, diga ahora al hospital que le robaron el teléfono. Para intentarlo de nuevo necesita otra invitación.',
  declined:
    'El hospital canceló esta solicitud. Pida allí otra invitación y lleve un documento de identidad.',
  expired: 'Esta solicitud no se aprobó a tiempo. Pida otra invitación a este hospital.',
  lost: 'Este hospital no tiene esta solicitud. Pida allí otra invitación.',
  haveInvitation: 'Tengo otra invitación',
  others: '¿Usa otros hospitales?',
  othersLead:
    'Elija también aquellos donde solo ayuda a alguien. No necesita ir. Solo los que elija reciben su solicitud, con su nombre y fecha de nacimiento.',
  send: 'Enviar allí mi solicitud',
  chooseOne: 'Elija al menos un hospital.',
  next: 'Qué hacer ahora',
  getCode: 'Obtener mi nuevo código de recuperación',
  helped:
    'Si falta alguien a quien usted ayuda, pídale que le invite de nuevo. Si un hospital le nombró para un menor u otra persona, lleve sus documentos y su personal podrá invitarle otra vez.',
  finish: 'Terminar',
  notYet: (hospitals) =>
    `Aún no tiene acceso en ${hospitals}. Faltan aquí esos registros, y su teléfono anterior puede seguir funcionando allí.`,
  see: 'Ver cómo va',
  afresh: '¿No puede usar la cuenta de este dispositivo?',
  afreshLead:
    'Puede empezar de nuevo con esta invitación. Eso quita todas las cuentas que hay en este dispositivo, así que no lo haga en el de otra persona. Sus registros siguen en sus hospitales.',
  unlockToKeep:
    'Eso incluye otros hospitales, su trabajo y las personas a quienes ayuda. Para conservarlas, desbloquee primero o abra el enlace en otro dispositivo.',
  wouldLose: 'Empezar de nuevo también quita esto de este dispositivo',
  held: {
    patient: (hospital) => `Su cuenta de paciente en ${hospital}`,
    staff: (hospital) => `Su cuenta de trabajo en ${hospital}`,
    acting: (hospital) => `Su acceso para alguien a quien ayuda en ${hospital}`,
  },
  keepOthers:
    'Para conservarlo, guarde un archivo de cuenta, que puede abrir en otro navegador. O abra esta invitación en otro dispositivo.',
  saveFirst: 'Guardar primero un archivo de cuenta',
  startAfresh: 'Empezar de nuevo en este dispositivo',
  someone: 'Alguien a quien usted ayuda',
  asks: (name) => `¿Perdió ${name} su teléfono?`,
  asksLead: (hospital) => `Alguien pide pasar su cuenta de ${hospital} a un dispositivo nuevo.`,
  callFirst:
    'Primero llame a esa persona o véala, y asegúrese de que es su voz. El teléfono que muestra el código recibirá todos sus registros.',
  approve: 'Aprobar',
  approved: 'Usted lo aprobó.',
  byOfficers:
    'Los responsables del hospital lo están aprobando. Si la persona no lo pidió, deténgalo.',
  takesEffect: (when) => `Entra en vigor: ${when}.`,
  notThem: 'Si la persona no lo pidió, no lo apruebe y avise al hospital.',
  stop: 'Detener esta solicitud',
  hasStopped: 'Detuvo la solicitud. Explique el motivo al hospital.',
  incomplete:
    'No pudimos cargar las entradas antiguas. Aquí puede faltar una persona o una solicitud.',
  whileLocked: (name) =>
    `${name}: se pidió a los responsables del hospital abrir la cuenta de esta persona a un teléfono nuevo o a un representante. La cuenta de usted está bloqueada, pero aún puede detenerlo si la persona no lo pidió.`,
  mayNot: 'Usted no puede decidir sobre esta solicitud.',
  vetoSpent: 'Lleva un mes deteniendo solicitudes y no puede detener esta. Avise al hospital.',
}
