package memberapi

import "context"

type hurryKey struct{}

// WithHurry makes the end of hurry cut short the grace that jobs have after ctx has ended. hurry must not end before ctx.
func WithHurry(ctx, hurry context.Context) context.Context {
	return context.WithValue(ctx, hurryKey{}, hurry)
}

// Hurry returns the context of WithHurry, or one that never ends.
func Hurry(ctx context.Context) context.Context {
	if hurry, ok := ctx.Value(hurryKey{}).(context.Context); ok {
		return hurry
	}
	return context.Background()
}
