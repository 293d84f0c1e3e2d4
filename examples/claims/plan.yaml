# A made-up plan. docs/add-ons/claims.md#claim-formats explains the keys.
payer:
  name: Example Health Plan
  id: EXAMPLE01
  taxId: 00-0000001
  address: 1 Example Street
  city: Springfield
  state: IL
  zip: 62701
currency: USD
copay: 20.00
coinsurancePercent: 10
fees:
  - code: 99213 # office visit
    allowed: 90.00
    maxUnits: 1
  - code: 83036 # HbA1c test
    allowed: 13.50
    maxUnits: 1
    copay: 0
    diagnoses: [E10, E11, R73]
  - code: 36415 # blood draw
    allowed: 3.00
    bundledInto: [99213]
  - code: 15780 # cosmetic
    allowed: 0
    covered: false
modifiers: # percent of a code's fee; a line with another such modifier waits for review
  - { code: 26, percent: 40 } # reading an image; TC gets the rest
  - { code: 54, percent: 70 } # an operation
  - { code: 55, percent: 20 } # the care after it
  - { code: 56, percent: 10 } # the care before it
  - { code: 80, percent: 16 } # an assistant
  - { code: 50, percent: 150 } # both sides
members:
  - id: EX1000001
    start: 2025-01-01
    dependents: [Mia]
  - id: EX1000002
    start: 2025-01-01
    end: 2025-12-31
