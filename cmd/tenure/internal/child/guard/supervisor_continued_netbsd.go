package guard

// waitContinued is WCONTINUED from NetBSD's sys/wait.h. Package unix does not define it.
const waitContinued = 0x10
