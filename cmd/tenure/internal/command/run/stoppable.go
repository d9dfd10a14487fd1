package run

// checkStoppable refuses a CMD whose work would continue after its term. With --unit, argv is nil and package unit does that check.
func (f *runFlags) checkStoppable(argv []string) error { return f.stop.CheckStoppable(argv...) }
