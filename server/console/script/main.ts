// The console's one browser script. A second bundle would have its own copy of these modules, whose
// listeners would then send every request twice.

import './controls.ts';
import './batch.ts';
