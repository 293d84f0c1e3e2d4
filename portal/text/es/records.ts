import type * as en from '../records.ts'
import { counted } from './common.ts'

export const text: typeof en.text = {
  title: 'Sus registros',
  lead: (places) => `De ${places}.`,
  copy: 'Obtener una copia',
  opening: 'Abriendo sus registros…',
  ownReason: 'Consulté mis propios registros',
  erasedAt: (places) => `Sus registros en ${places} se borraron.`,

  eraseTitle: 'Borrar registros',
  eraseLead: 'Puede borrar registros para siempre. Nadie podrá recuperarlos.',
  goes: 'Qué se pierde',
  goesList: [
    'Nadie podrá volver a abrir aquí un registro borrado. Ni usted, ni un médico en una emergencia.',
    'Cada hospital destruye las claves del registro.',
  ],
  stays: 'Qué no podemos borrar',
  staysList: [
    'Las copias que otros guardaron al leer sus registros.',
    'Los archivos y las copias de seguridad del propio hospital. Pregunte por ellos al hospital.',
    'Los datos que ya se dieron a un estudio.',
    'El historial de con quién compartió y quién leyó qué. No contiene sus registros.',
    'Marcas en clave de quién es usted y de lo que borró. El hospital las usa para rechazar esos datos si llegan de nuevo.',
  ],
  instead: '¿Solo quiere que alguien deje de leer? Entonces no necesita borrar.',
  toSharing: 'Ir a Compartir',
  one: 'Borrar un registro',
  oneHow:
    'Abra el registro y elija “Borrar este registro”. Antes de confirmar, verá qué más se borra.',
  toRecords: 'Ir a sus registros',
  all: 'Borrar todo en un hospital',
  allButton: 'Borrar todo',
  finish: 'Terminar de borrar',
  erased: 'Borrado',
  allQuestion: (place) => `¿Borrar todo en ${place}?`,
  allWarning: (place) =>
    `Se borrarán todos sus registros de ${place} y dejará de compartir allí. Si vuelve a recibir atención allí, se abrirá un expediente nuevo sin sus registros anteriores.`,
  refusalsKept:
    'El hospital recuerda sus prohibiciones, y valdrán si vuelve. Si desactivó el acceso de emergencia, seguirá desactivado.',
  choicesLost:
    'Puede que entonces deba volver a tomar sus decisiones, también sobre el acceso de emergencia.',
  noUndo: 'Esto no se puede deshacer. Si quiere una copia, descárguela antes.',
  word: 'BORRAR',
  typeWord: (word) => `Escriba ${word} para continuar`,
  wrongWord: (word) => `Escriba la palabra ${word}. No se ha borrado nada.`,
  confirm: 'Borrar para siempre',
  erasing: 'Borrando…',
  allDone: (place) => `Se borró todo en ${place}. Es definitivo.`,
  fileDone: 'Se borró su expediente. Es definitivo.',
  fileDelayed:
    'Su expediente está cerrado. Su cuenta se creó o se trasladó hace poco, así que el borrado espera, por su seguridad.',
  eraseRecord: 'Borrar este registro',
  recordQuestion: '¿Borrar este registro?',
  recordWarning: (title, place) =>
    `Se borrará “${title}”, de ${place}. Nadie podrá volver a abrir este registro aquí, ni en una emergencia.`,
  recordLimits:
    'No podemos borrar las copias que otros guardaron ni los archivos del propio hospital.',
  linked: {
    checking: 'Comprobando qué más se borra…',
    originals: 'También se borrarán los mensajes y documentos que lo contienen:',
    files: 'También se borrarán sus archivos y datos de medicamentos asociados:',
    closed: 'Estos quedarán cerrados, pero no se borrarán:',
    staying:
      'Los registros que llegaron con él o salieron de él se conservan. Puede borrar cada uno:',
    repeating: 'Estos se conservan, y su texto puede mencionarlo. Puede borrar cada uno:',
    stillUsed: 'Estos se conservan, porque otros registros los usan:',
    notShown: (n) => `${n} sin mostrar aquí`,
    unread:
      'Su hospital tiene otro expediente suyo que no pudimos comprobar. Puede que se borre algo más.',
    notYet:
      'Por ahora, solo se borra este registro. El mensaje o documento en el que llegó aún se puede leer. También sus archivos, sus datos de medicamentos y los registros que salieron de él. Bórrelos uno por uno.',
    otherWords: 'Una carta, un documento escaneado o un mensaje antiguo aún puede mencionarlo.',
  },
  recordDone: 'El registro se borró. Es definitivo.',
  seeConfirmations: 'Ver qué hospitales lo confirmaron',

  past: 'Lo que ha borrado',
  pastLead: 'Cada hospital confirma cuando ha destruido las claves.',
  nothingErased: 'No se ha borrado nada',
  pastAll: (place) => `Todo en ${place}`,
  pastSome: (n, place) => `${counted(n, 'registro')} en ${place}`,
  followUp: 'Son mensajes, archivos o datos de medicamentos de registros que ya se borraron.',
  followUpWaiting: 'Su hospital indica que pertenecen a registros que ya se borraron.',
  byHospital: 'Lo pidió el hospital.',
  delayed: (when) =>
    `Nadie puede abrir estos registros ahora. Se borrarán para siempre (${when}). Si no quiere eso, avise antes a su hospital.`,
  allDelayed: (place) =>
    `Todo en ${place} está cerrado. Su cuenta se creó o se trasladó hace poco, así que el borrado espera, por su seguridad.`,
  recordDelayed:
    'El registro está cerrado. Su cuenta se creó o se trasladó hace poco, así que el borrado espera, por su seguridad.',
  closed: 'Cerrado',
  undone: 'Su hospital detuvo este borrado.',
  allConfirmed: 'Todos los hospitales lo confirmaron.',
  waiting: 'Nadie puede abrir estos registros ahora. Falta que algunos hospitales lo confirmen.',
  confirmed: 'Confirmado',
  notYet: 'Aún no',
  unreachable: 'No responde',
  earlier: 'Ver los anteriores',
}
