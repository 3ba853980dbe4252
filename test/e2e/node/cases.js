'use strict';
// Counts the cases of a test program. It prints one line per case, then how many passed and failed.

let passed = 0;
let failed = 0;

async function check(what, body) {
    try {
        await body();
        passed++;
        console.log(`ok - ${what}`);
    } catch (error) {
        failed++;
        console.log(`not ok - ${what}`);
        console.log(`    ${String(error.stack || error).split('\n').slice(0, 12).join('\n    ')}`);
    }
}

function run(main) {
    // A client that keeps trying to connect must not keep the suite.
    setTimeout(() => {
        console.log('not ok - all is done within 60 s');
        console.log(`${passed} passed, ${failed + 1} failed`);
        process.exit(1);
    }, 60000).unref();

    main()
        .catch((error) => {
            failed++;
            console.log(`not ok - ${error.stack}`);
        })
        .finally(() => {
            console.log(`${passed} passed, ${failed} failed`);
            process.exit(failed > 0 ? 1 : 0);
        });
}

module.exports = { check, run };
