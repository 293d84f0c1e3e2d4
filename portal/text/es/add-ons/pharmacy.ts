import type * as en from '../../add-ons/pharmacy.ts'

export const text: typeof en.text = {
  title: 'Farmacia',
  lead: 'Elija una tarea y luego escanee o escriba los códigos.',
  off: 'Los miembros no activaron la trazabilidad de medicamentos.',
  jobs: {
    receive: {
      title: 'Recibir una entrega',
      lead: 'Escanee cada caja o envase suelto que llegó. La lectura registra su recepción.',
      code: 'Código de la caja o del envase',
    },
    unpack: {
      title: 'Desempacar una caja',
      lead: 'Escanee una caja al abrirla. Después se pueden dispensar sus envases.',
      code: 'Código de la caja',
    },
    dispense: {
      title: 'Dispensar a un paciente',
      lead: 'Busque al paciente, escanee el envase y confirme.',
      code: 'Código del envase',
    },
  },
  codeHint:
    'Escanéelo o escríbalo tal como está impreso, con sus paréntesis: (01)0952…(21)A7… o (00)0952…',
  submit: 'Enviar código',
  scans: 'Lecturas, primero la más reciente',
  working: 'Procesando…',
  code: 'Código',
  badCode:
    'No se pudo leer ese código y no se registró nada. Escanéelo de nuevo o escríbalo completo, con sus paréntesis.',
  product: (gtin) => `Producto ${gtin}`,
  lotLine: (lot, expiry) => `Lote ${lot}, vencimiento: ${expiry}`,
  recallLine: (lot, reason) => `Motivo del retiro del lote ${lot}: ${reason}`,
  missing: 'no se sabe',
  faults: { recalled: 'Retirado', expired: 'Vencido' },
  flagged: 'Se guardó o se envió fuera de su rango de temperatura. Decida si se puede usar.',
  reported: 'Un socio informó de una copia de este código. Revise el empaque.',

  received: {
    now: 'Recibido',
    before: 'Ya se recibió',
    aside: 'Recibido para apartarlo',
    confirmAside: 'Recibir para apartarlo',
  },
  unpacked: {
    now: 'Desempacada',
    before: 'Ya se desempacó',
    aside: 'Desempacada para separar los envases',
    confirmAside: 'Desempacar para separar los envases',
  },
  unpackNow: 'Desempacar ahora',
  keepApart:
    'Mantenga los envases retirados o vencidos aparte de sus existencias. No se pueden dispensar.',
  nothingChanged: 'Esta lectura no cambió nada.',

  nothingRecorded: 'Esta lectura no registró nada.',
  nothingUnpacked: 'No se desempacó nada.',
  spoiled: {
    recalled: {
      pack: 'Alto: este envase fue retirado del mercado',
      container: 'Alto: esta caja tiene productos retirados del mercado',
    },
    expired: {
      pack: 'Alto: este envase está vencido',
      container: 'Alto: esta caja tiene productos vencidos',
    },
  },
  sendBack: 'No lo entregue. Apártelo para devolverlo a su fabricante o destruirlo.',
  sortOut: 'Aparte los productos afectados para devolverlos a su fabricante o destruirlos.',
  callPatient: 'Ya se dispensó a este paciente. Pídale que lo devuelva.',
  notInStock: 'Tampoco figura en sus existencias.',
  setAside: 'No lo entregue. Apártelo y consulte a su proveedor.',
  dispensedBefore: 'Alto: este envase ya se dispensó',
  notOurs: 'Alto: esto no figura en su farmacia',
  maybeFake: 'Alto: puede ser falso',
  unknown: 'Alto: este código es desconocido',
  checkTyping: 'Ningún fabricante lo registró. Si lo escribió, revise cada carácter.',
  incomplete: 'Este código está incompleto',
  reasons: {
    'no serial': 'No tiene número de serie. Use el código cuadrado, que tiene una parte (21).',
    'no separator':
      'Puede que el lector haya omitido un separador. Escriba el código con sus paréntesis.',
    'other lot': 'Su número de serie pertenece a otro lote.',
    'other expiry': 'Su número de serie tiene otra fecha de vencimiento.',
    reported: 'Se informó de una copia de este código.',
    destroyed: 'El envase con este código fue destruido.',
    elsewhere: 'Lo tiene otra institución, que no registró un envío a la suya.',
  },
  notReady: {
    'sent away': [
      'Esto se envió a otra institución',
      'Su institución registró el envío, así que ya no está en sus existencias.',
    ],
    'not received': [
      'Esto todavía no se recibió',
      'Vuelva, elija «Recibir una entrega» y escanee esto o la caja en la que llegó.',
    ],
    packed: [
      'Esto sigue dentro de una caja',
      'Escanee la etiqueta de la caja. Reciba la caja y luego desempáquela.',
    ],
    'single pack': [
      'Esto es un solo envase',
      'No hay nada que desempacar. Escanee la etiqueta de una caja.',
    ],
    container: [
      'Esto es una caja, no un envase',
      'Desempaque la caja y escanee uno de sus envases.',
    ],
    'no pharmacy': [
      'Su institución no puede dispensar.',
      'Los miembros no la registraron como farmacia.',
    ],
  },

  who: '¿Para quién es?',
  findLabel: 'Número de historia o nombre',
  birthDate: 'Fecha de nacimiento',
  birthDateHint: 'Solo hace falta con un nombre.',
  find: 'Buscar al paciente',
  nobody:
    'Ningún paciente tiene ese número de historia. Para buscar un nombre, indique también la fecha de nacimiento.',
  nobodyBorn:
    'Ningún paciente coincide con ambos datos. Revise el nombre y la fecha de nacimiento.',
  choose: 'Compruebe el nombre y la fecha de nacimiento, y elija al paciente.',
  noName: 'Paciente sin nombre',
  born: (day) => `Nacimiento: ${day}`,
  number: 'Número de historia',
  deceased: 'Falleció',
  deceasedWarning: 'Consta que este paciente falleció. Compruebe que es la persona correcta.',
  otherPatient: 'Otro paciente',
  confirmTitle: (name) => `¿Dispensar este envase a ${name}?`,
  notYet: 'No se registra nada hasta que confirme. No se puede deshacer.',
  confirm: (name) => `Dispensar a ${name}`,
  dispensed: (name) => `Dispensado a ${name}`,
  hasItAlready: (name) => `Ya se dispensó a ${name}`,
}
